// The ready rules and dashboards, with data as the real programs write it.
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { PACKS } from '../src/lib/packs/catalog';
import { expect, refreshUntil, screenshot, sendSeries, test, type VigilNode } from './harness';
import { panels } from './harness/dashboards';
import { BINARY } from './harness/node';
import { sendSpans } from './harness/spans';

const RULES = PACKS.flatMap(({ rules }) => rules);
const METRIC_RULES = RULES.filter(({ content }) => 'groups' in content);
const EVENT_RULES = RULES.filter((rule) => !METRIC_RULES.includes(rule));

const now = () => new Date().toISOString();
const plainTime = () => now().slice(0, 19).replace('T', ' ');

function access(status: number): string {
  const [, day, month, year, time] = new Date().toUTCString().split(' ');
  return `203.0.113.9 - - [${day}/${month}/${year}:${time} +0000] "GET /cart HTTP/1.1" ${status} 157 "-" "curl/8.5.0"\n`;
}
const nginxError = (text: string) =>
  `${plainTime().replaceAll('-', '/')} [error] 812#812: *91 ${text}, client: 203.0.113.9, server: shop\n`;
const sshd = (text: string) => `${now()} web-1 sshd-session[7]: ${text} from 203.0.113.9 port 4711 ssh2\n`;
const postgres = (text: string) => `${plainTime()}.123 UTC [991] ${text}\n`;
const pod = (text: string) => `${now()} stderr F ${text}\n`;

const POD_DIRECTORY = 'pods/shop_cart-7d9f_0b1c2d3e-1111-2222-3333-444455556666/cart';
const SOURCES = `sources:
  files: {input: file, paths: [./*.log]}
  pods: {input: file, paths: [./pods/*/*/*.log], format: cri, kubernetes: {labels: false}}
`;

const ordinaryLogs = () => ({
  'access.log': (access(200) + access(404)).repeat(30),
  'auth.log': sshd('Accepted publickey for root').repeat(40),
  'postgresql.log': postgres('LOG:  duration: 1234.5 ms  statement: select * from orders').repeat(5),
  [`${POD_DIRECTORY}/0.log`]: pod('{"level":"info","msg":"cart saved"}').repeat(60),
});

const troubledLogs = () => ({
  'access.log': access(502).repeat(20),
  'error.log': nginxError('connect() failed (111: Connection refused) while connecting to upstream').repeat(5),
  'auth.log': sshd('Failed password for root').repeat(30) + sshd('Accepted password for root'),
  'postgresql.log':
    postgres('app@shop ERROR:  deadlock detected').repeat(3) +
    postgres('app@shop FATAL:  sorry, too many clients already') +
    postgres('LOG:  server process (PID 77) was terminated by signal 9: Killed'),
  [`${POD_DIRECTORY}/0.log`]:
    (pod('panic: assignment to entry in nil map') + pod('{"level":"info","msg":"starting"}')).repeat(3) +
    pod('{"level":"error","msg":"the cart cannot be saved"}').repeat(50),
});

function append(node: VigilNode, files: Record<string, string>) {
  mkdirSync(join(node.directory, POD_DIRECTORY), { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(node.directory, name), text, { flag: 'a' });
}

async function firingRules(node: VigilNode): Promise<string[]> {
  const { incidents } = await node.api<{ incidents: { rule: string }[] }>('GET', '/v1/incidents');
  return [...new Set(incidents.map(({ rule }) => rule))].sort();
}

test('packs are offered for what arrives, fire only on trouble, and fill their dashboards', async ({ page, nodes }) => {
  const node = await nodes.start({ config: SOURCES });
  const offers = page.getByRole('heading', { level: 3 });
  await page.goto(`${node.url}/start`);
  await page.getByRole('button', { name: 'Send a sample event' }).click();
  await expect(offers).toHaveText(['Any logs']);

  await page.getByRole('button', { name: 'Rules for other data' }).click();
  for (const { title } of PACKS) {
    const offer = page.getByRole('region', { name: title });
    await offer.getByRole('button', { name: 'Turn on' }).click();
    await expect(offer).toContainText('Turned on');
  }

  append(node, ordinaryLogs());
  await sendSeries(node, [{ name: 'node_boot_time_seconds', value: () => 1 }]);
  const request = { service: 'cart', name: 'GET /cart', duration: 40, extra: { kind: 2 } };
  const spans = Array.from({ length: 30 }, (_, index) => ({ ...request, id: index + 1, offset: index * 10_000 }));
  await sendSpans(node, 'a'.repeat(32), Date.now() - 300_000, spans);
  await refreshUntil(
    page,
    () => page.reload(),
    (expectSoon) => expectSoon(offers).toHaveText(PACKS.map(({ title }) => title)),
  );
  await screenshot(page, 'start-packs');
  await nodes.settle();
  expect(await firingRules(node)).toEqual([]);

  append(node, troubledLogs());
  await expect.poll(() => firingRules(node)).toEqual(EVENT_RULES.map(({ id }) => id).sort());

  // Panels load only while they are in view.
  await page.setViewportSize({ width: 1440, height: 1800 });
  for (const name of ['nginx', 'ssh', 'postgresql', 'kubernetes', 'services']) {
    await page.goto(`${node.url}/dashboards/builtin:${name}`);
    await expect(panels(page).first()).toBeVisible();
    await expect(panels(page).getByRole('alert')).toHaveText([]);
    await expect(panels(page).filter({ hasText: /No (data|events|series|matching)/ })).toHaveText([]);
    await screenshot(page, `pack-${name}`);
  }
});

/** In the notation of promtool: the values of a healthy host or service, and of one in trouble. */
const SERIES = {
  'up{instance=NAME}': ['1x30', '0x30'],
  'node_filesystem_size_bytes{instance=NAME}': ['100x30', '100x30'],
  'node_filesystem_avail_bytes{instance=NAME}': ['11x30', '9x30'],
  'node_memory_MemTotal_bytes{instance=NAME}': ['100x30', '100x30'],
  'node_memory_MemAvailable_bytes{instance=NAME}': ['6x30', '4x30'],
  'node_cpu_seconds_total{instance=NAME, mode="user"}': ['0+50x30', '0+58x30'],
  'node_cpu_seconds_total{instance=NAME, mode="idle"}': ['0+10x30', '0+2x30'],
  'traces_spanmetrics_calls_total{SERVICE, status_code="STATUS_CODE_UNSET"}': ['0+96x30', '0+94x30'],
  'traces_spanmetrics_calls_total{SERVICE, status_code="STATUS_CODE_ERROR"}': ['0+4x30', '0+6x30'],
  'traces_spanmetrics_latency_bucket{SERVICE, le="1.024"}': ['0+96x30', '0+90x30'],
  'traces_spanmetrics_latency_bucket{SERVICE, le="2.048"}': ['0+96x30', '0+90x30'],
  'traces_spanmetrics_latency_bucket{SERVICE, le="+Inf"}': ['0+100x30', '0+100x30'],
};

test('every ready rule on metrics fires for the troubled host or service, and not for the healthy one', async () => {
  const write = (name: string, content: object) => writeFileSync(test.info().outputPath(name), stringify(content));
  for (const { id, content } of METRIC_RULES) write(`${id}.yml`, content);

  const input_series = Object.entries(SERIES).flatMap(([pattern, values]) =>
    ['"healthy"', '"troubled"'].map((name, index) => ({
      series: pattern.replace('SERVICE', 'service=NAME, span_kind="SPAN_KIND_SERVER"').replace('NAME', name),
      values: values[index],
    })),
  );
  const firing = {
    expr: 'count by (name) (label_join(ALERTS{alertstate="firing"}, "name", "", "instance", "service"))',
    eval_time: '25m',
    exp_samples: [{ labels: '{name="troubled"}', value: METRIC_RULES.length }],
  };
  write('test.yml', { rule_files: ['ready-*.yml'], tests: [{ input_series, promql_expr_test: [firing] }] });
  const { stdout, stderr } = await promisify(execFile)(BINARY, ['rules', 'test', test.info().outputPath('test.yml')]);
  expect(stdout + stderr).toContain('1 test, 0 failed');
});
