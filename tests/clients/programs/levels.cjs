// Logs an error and a warning with pino, to standard output, and with winston, by HTTP: levels.cjs HOST:PORT
const pino = require('pino');
const winston = require('winston');

const [host, port] = process.argv[2].split(':');
const loggers = [
  pino({ name: 'pino', base: { hostname: 'pino-1' } }),
  winston.createLogger({
    format: winston.format.colorize({ all: true }),
    defaultMeta: { service: 'winston', hostname: 'winston-1' },
    transports: [new winston.transports.Http({ host, port, path: '/v1/ingest' })],
  }),
];
for (const logger of loggers) {
  logger.error('disk broken');
  logger.warn('disk slow');
}
