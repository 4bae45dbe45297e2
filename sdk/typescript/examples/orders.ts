// Sends orders to the node at VIGIL_URL, and reads them back by a query, a tail and a subscription.

import { Client } from 'vigil-sdk';

const client = new Client(process.env.VIGIL_URL ?? '', { token: process.env.VIGIL_TOKEN });

const sender = client.sender();
for (const order of [1, 2, 3]) sender.send({ service: 'shop', message: 'order placed', order });
console.log(`sent ${(await sender.close()).accepted}`);

for await (const page of client.query('service:shop order:>1 | sort by (order)', { from: '-1h' })) {
  for (const row of page.rows) console.log(`found order ${row.order}`);
}

for await (const batch of client.tail('service:shop', { since: '5m' })) {
  console.log(`tailed ${batch.events.length}`);
  break;
}

const subscription = await client.subscribe('billing', { query: 'service:shop', fromStart: true });
let billed = 0;
for await (const delivery of subscription) {
  billed += delivery.events.length;
  await subscription.acknowledge(delivery);
  if (billed >= 3) break;
}
console.log(`billed ${billed}`);
