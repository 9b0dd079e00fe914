// The lists of metrics and feature flags in the manual are generated from a running cluster. To rewrite them, run
// `npm run slow-tests -- test/cluster/reference-pages.test.ts --update`.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FEATURE_FLAG_NAMES, REQUIRED_FLAG_NAMES } from '@warren/model'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { dataMessage, StreamClient, sized, u8, u64 } from '@warren/testkit/streams'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const METRICS = `# Metrics

This list is generated from a running cluster. [Monitoring](monitoring.md#prometheus-metrics) describes the endpoints and the labels of the metrics that [the alerts](alerts.md) use.

A metric is in both \`/metrics\` and \`/metrics/per-object\`, unless its type is followed by the only endpoint that has it. \`/metrics/detailed\` has the per-object metrics of the requested families, with the prefix \`rabbitmq_detailed_\`. A metric without a subject is omitted, such as those of streams on a node that leads none.
`
const FLAGS = `# Feature flags

A feature flag keeps a feature disabled while a member of the cluster may run a version that lacks it. A new cluster enables every flag of its first node. After [an upgrade](upgrading.md), enable the new flags with \`ctl enable_feature_flag all\`. A flag cannot be disabled, and a version that lacks an enabled flag can neither join the cluster nor start.

This list is generated from \`ctl list_feature_flags\`, which also shows the flags of earlier releases, and the RabbitMQ flags that Warren only reports as enabled. A node serves only when those of earlier releases are enabled.
`

let cluster: ProcessCluster
let metricsPort: number

beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-reference-'))
  const file = join(folder, 'zone.conf')
  writeFileSync(file, 'node.zone = a\n')
  cluster = await startCluster(2, { joined: true, flags: ['--config', file], protocols: ['stream'] })
  metricsPort = await freePort()
  const node = cluster.node(1)
  await node.stop()
  node.options.flags.push('--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort))
  node.start()
  await node.ready()
  return () => rmSync(folder, { recursive: true })
})
afterAll(() => cluster?.close())

test('metrics.md lists the metrics of a node with every kind of subject', async () => {
  await createSubjects()
  const [aggregated, perObject] = [await scrape(''), await scrape('/per-object')]
  const detailed = await scrape('/detailed?family=vhost_status&family=exchange_names&family=exchange_bindings')
  const onlyIn = (name) => {
    if (aggregated.has(name)) return perObject.has(name) ? '' : ', `/metrics`'
    return perObject.has(name) ? ', per-object' : ', detailed'
  }
  const all = new Map([...detailed, ...perObject, ...aggregated])
  const rows = [...all.keys()]
    .sort()
    .map((name) => [`\`${name}\``, all.get(name).type + onlyIn(name), all.get(name).help])
  await expect(page(METRICS, ['metric', 'type', 'meaning'], rows)).toMatchFileSnapshot(pathOf('metrics'))
})

test('feature-flags.md lists the flags that an upgrade can add', async () => {
  const output = await cluster.node(1).mustCtl('list_feature_flags', 'name', 'desc', '--formatter', 'json')
  const own = JSON.parse(output).filter(({ name }) => FEATURE_FLAG_NAMES.includes(name))
  expect(own).toHaveLength(FEATURE_FLAG_NAMES.length)
  const added = own.filter(({ name }) => !REQUIRED_FLAG_NAMES.includes(name))
  const rows = added.map(({ name, desc }) => [`\`${name}\``, desc]).sort()
  await expect(page(FLAGS, ['flag', 'feature'], rows)).toMatchFileSnapshot(pathOf('feature-flags'))
})

/** Limits, a channel, a queue, an exchange with a message, and a stream with a consumer, a stored offset and an error. */
async function createSubjects() {
  await cluster.node(1).mustCtl('set_vhost_limits', '{"max-connections":100}')
  await cluster.node(1).mustCtl('set_user_limits', 'guest', '{"max-connections":100}')
  const connection = await connect(cluster.node(1).uri)
  onTestFinished(() => connection.close())
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('orders')
  channel.sendToQueue('orders', Buffer.from('order'))
  await channel.waitForConfirms()
  const client = StreamClient.connect(cluster.node(1).port('stream'))
  onTestFinished(() => client.destroy())
  await client.logIn()
  await client.request('create', 'log', { 'queue-leader-locator': 'client-local', 'initial-cluster-size': '1' })
  await client.request('declarePublisher', u8(1), 'publisher', 'log')
  await client.publish(1, [[0, sized(dataMessage('entry'))]])
  client.send('storeOffset', 'reader', 'log', u64(0))
  await client.request('queryOffset', 'reader', 'log')
  await client.subscribe(1, 'log', 'first', 1)
  await client.request('delete', 'nonesuch')
}

async function scrape(path) {
  const text = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics${path}`)).text()
  const families = text.matchAll(/^# TYPE (\S+) (\S+)\n# HELP \1 (.*)$/gm)
  return new Map(Array.from(families, ([, name, type, help]) => [name, { type, help }]))
}

function pathOf(name) {
  return `../../packages/docs/${name}.md`
}

/** The table is aligned as the formatter aligns it. */
function page(introduction, head, rows) {
  const widths = head.map((title, column) => Math.max(title.length, ...rows.map((row) => row[column].length)))
  const line = (cells) => `| ${cells.map((cell, column) => cell.padEnd(widths[column])).join(' | ')} |\n`
  return `${introduction}\n${[head, widths.map((width) => '-'.repeat(width)), ...rows].map(line).join('')}`
}
