// Makes a data directory whose Raft log holds an entry that cannot be decoded. Only a release without command validation
// (2bea9aa6) can write one, so copy this file into a clone of that release and run it there:
//
//   node scripts/bootstrap.js packages/testkit/src/stored-data/make-malformed.ts FILE
import { writeFileSync } from 'node:fs'
import { open } from '../clients/index.ts'
import { startCluster, until } from '../nodes/index.ts'
import { packFolder } from './data-archive.ts'

const cluster = await startCluster(1, { joined: false })
try {
  const node = cluster.node(1)
  await node.mustCtl('add_user', 'alice', 'wonderland')
  await node.mustCtl('set_policy', 'limits', '^orders', '{"max-length":10}')
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('orders')
  for (const body of ['one', 'two', 'three']) channel.sendToQueue('orders', Buffer.from(body), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
  const policy = { vhost: '/', name: 'huge', pattern: '', priority: 1e17, definition: { 'max-length': 1 } }
  await node.control('import_definitions', [JSON.stringify({ policies: [policy] })])
  await until('the node has failed on the entry', async () => !node.isRunning)
  node.start()
  await until('the next start has failed too', async () => !node.isRunning)
  console.log(node.logTail())
  writeFileSync(process.argv[2] ?? 'malformed.data', packFolder(node.options.folder))
} finally {
  await cluster.close()
}
