// Lists show the level, host and service that filters find.
import { expect, test } from 'vitest';
import { levelOf, originOf } from './common';
import type { Row } from './row';

test('every spelling of a level is shown by its name', () => {
  const rows: Row[] = [
    { level: 50 },
    { level: 40, levelname: 'ERROR' },
    { message: '{"level":50,"msg":"no info"}', detected_level: 'info' },
    { levelname: 'SEVERE' },
    { PRIORITY: '3' },
    { level: '\x1b[31merror\x1b[39m' },
    { level: 400, level_name: 'ERROR' },
  ];
  expect(rows.map(levelOf)).toEqual(rows.map(() => 'error'));
  expect(levelOf({ severity: 'constructor' })).toBe('constructor');
});

test('the name of a source is not a host', () => {
  expect(originOf({ source: 'syslog', 'process.name': 'sshd' })).toBe('sshd');
  expect(originOf({ host: '', hostname: 'gate-1', name: 'shop' })).toBe('shop on gate-1');
});
