// The metrics behind the alert rules, scraped from two real nodes that use TLS between them.
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FIXED_CERTIFICATES } from '@warren/testkit/certificates'
import { open } from '@warren/testkit/clients'
import { freePort, LocalNode, until } from '@warren/testkit/nodes'
import mqtt from 'mqtt'
import { afterAll, beforeAll, expect, test } from 'vitest'

const [caCertFile, certFile, keyFile] = ['ca.pem', 'node.pem', 'node-key.pem'].map((name) =>
  join(FIXED_CERTIFICATES, name),
)
const BACKUP = 'rabbitmq_cluster_last_backup_timestamp_seconds'
const metricsPorts = new Map()
let folder = ''
let first: LocalNode
let second: LocalNode

async function startNode(name) {
  const metricsPort = await freePort()
  const node = new LocalNode({
    name: `${name}@localhost`,
    folder: join(folder, name),
    cookieFile: join(folder, 'cookie'),
    amqpPort: await freePort(),
    clusterPort: await freePort(),
    ports: { mqtt: await freePort() },
    flags: ['--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort)],
    launcher: ['env', 'WARREN_IO_THREADS=2'],
    tls: { caCertFile, certFile, keyFile, checksHost: true },
  })
  metricsPorts.set(node, metricsPort)
  node.start()
  await node.ready()
  return node
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-metrics-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  ;[first, second] = await Promise.all([startNode('first'), startNode('second')])
  await second.join(first, { ram: true }) // The first node keeps the metadata quorum without it.
})
afterAll(async () => {
  await Promise.all([...metricsPorts.keys()].map((node) => node.kill()))
  rmSync(folder, { recursive: true, force: true })
})

/** The value of each series. */
async function scrape(node, path = '') {
  const text = await (await fetch(`http://127.0.0.1:${metricsPorts.get(node)}/metrics${path}`)).text()
  const samples = Array.from(text.matchAll(/^(\w.*) (\S+)$/gm), ([, series, value]) => [series, Number(value)])
  expect(new Map(samples).size).toBe(samples.length)
  return Object.fromEntries(samples)
}

test('the certificate between nodes has its expiry', async () => {
  const expiries = Object.entries(await scrape(first)).filter(([series]) => series.includes('certificate_expiry'))
  const seconds = Date.parse(new X509Certificate(readFileSync(certFile)).validTo) / 1000
  expect(expiries).toEqual([[expect.stringContaining('protocol="clustering"'), seconds]])
})

test('each thread has its load', async () => {
  const loads = Object.keys(await scrape(first)).filter((series) => series.includes('thread_load'))
  expect(loads).toEqual(['main', 'io-1', 'io-2'].map((name) => `rabbitmq_thread_load_ratio{thread="${name}"}`))
})

test("each node reports a vhost's limits, and its own part of their usage", async () => {
  await first.mustCtl('set_vhost_limits', '{"max-connections":5,"max-queues":7,"max-length-bytes":9000}')
  const connection = await open(second.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('limited', { exclusive: true })
  channel.sendToQueue('limited', Buffer.alloc(2_000))
  await channel.waitForConfirms()

  const nodes = [await scrape(first), await scrape(second)]
  const samples = (metric, limit) => nodes.map((series) => series[`rabbitmq_${metric}{vhost="/",limit="${limit}"}`])
  expect(samples('vhost_limit', 'max-length-bytes')).toEqual([9_000, 9_000])
  expect(samples('vhost_limit_usage', 'max-length-bytes')).toEqual([0, expect.closeTo(2_060, -2)])
  expect(samples('vhost_limit_usage', 'max-connections')).toEqual([0, 1])
  expect(samples('vhost_limit_usage', 'max-queues').sort()).toEqual([0, 1])
  await connection.close()
  await first.mustCtl('clear_vhost_limits')
})

test('retained and delayed messages have no age', async () => {
  const device = await mqtt.connectAsync(`mqtt://127.0.0.1:${first.port('mqtt')}`)
  await device.publishAsync('valve', 'open', { qos: 1, retain: true })
  await device.endAsync()
  const connection = await open(first.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
  channel.publish('later', '', Buffer.from('tomorrow'), { headers: { 'x-delay': 86_400_000 } })
  await channel.waitForConfirms()
  await connection.close()
  const all = { ...(await scrape(first)), ...(await scrape(first, '/per-object')) }
  const ages = Object.entries(all).filter(([series]) => series.includes('oldest_message_age'))
  expect(ages.map(([, age]) => age)).toEqual([0, 0, 0])
})

test('dead-lettered messages and those of a sleeping session are no backlog, also in the metrics per object', async () => {
  const url = `mqtt://127.0.0.1:${first.port('mqtt')}`
  const connection = await open(first.uri)
  const channel = await connection.createConfirmChannel()
  const device = await mqtt.connectAsync(url, { clientId: 'meter', clean: false })
  await device.subscribeAsync('tariff', { qos: 1 })
  await device.endAsync()
  await channel.assertQueue('dead')
  await channel.assertQueue('work', { deadLetterExchange: '', deadLetterRoutingKey: 'dead' })
  channel.publish('amq.topic', 'tariff', Buffer.from('new'))
  channel.sendToQueue('work', Buffer.from('expired'), { expiration: 0 })
  const ages = async () => {
    const samples = Object.entries({
      ...(await scrape(second, '/per-object')),
      ...(await scrape(first, '/per-object')),
    })
    return samples
      .filter(([series, age]) => /(oldest_message|backlog)_age/.test(series) && age > 0)
      .map(([series]) => series)
  }
  await until('both messages have an age', async () => (await ages()).length >= 2)
  expect((await ages()).sort()).toEqual([expect.stringContaining('"dead"'), expect.stringContaining('meter')])
  channel.sendToQueue('work', Buffer.from('waiting'))
  await until('the work queue has a backlog', async () => (await ages()).includes('rabbitmq_node_backlog_age_seconds'))
  for (const queue of ['work', 'dead', 'mqtt-subscription-meterqos1']) await channel.deleteQueue(queue)
  await connection.close()
})

test('a shovel and a federation link that cannot connect are counted and named', async () => {
  const uri = `${first.uri}/absent`
  await first.mustCtl(
    'set_parameter',
    'shovel',
    's',
    JSON.stringify({ 'src-uri': uri, 'src-queue': 'q', 'dest-uri': uri }),
  )
  await first.mustCtl('set_parameter', 'federation-upstream', 'u', JSON.stringify({ uri }))
  await first.mustCtl('set_policy', 'f', '^amq.fanout$', '{"federation-upstream":"u"}')
  const expected = [
    'rabbitmq_shovel_dynamic{status="terminated"}',
    'rabbitmq_shovel_state{vhost="/",shovel="s",status="terminated"}',
    'rabbitmq_node_findings{type="shovel_down",code="shovel_down",severity="error"}',
    'rabbitmq_finding_info{type="shovel_down",code="shovel_down",severity="error",vhost="/",kind="shovel",name="s"}',
    'rabbitmq_federation_links{status="error"}',
    'rabbitmq_node_findings{type="link_down",code="link_down",severity="error"}',
  ]
  await until('one node reports each', async () => {
    const [one, other] = [await scrape(first, '/per-object'), await scrape(second, '/per-object')]
    return expected.every((series) => (one[series] ?? 0) + (other[series] ?? 0) === 1)
  })
  expect(await second.mustCtl('list_findings')).toMatch(/shovel_down\t\/: s\t.*absent/)
})

test('every node has the time of the last backup, also after a restart, and no export has it', async () => {
  expect(await scrape(first)).toMatchObject({ [`${BACKUP}{scope="full"}`]: 0 })
  const beforeSeconds = Date.now() / 1000
  await second.mustCtl('backup', join(folder, 'backup'))
  const taken = (await scrape(first))[`${BACKUP}{scope="full"}`]
  expect(taken).toBeGreaterThanOrEqual(beforeSeconds)
  await second.stop()
  await first.stop()
  for (const node of [first, second]) node.start()
  await Promise.all([first.ready(), second.ready()])
  for (const node of [first, second])
    expect(await scrape(node)).toMatchObject({
      [`${BACKUP}{scope="full"}`]: taken,
      [`${BACKUP}{scope="selection"}`]: 0,
    })
  expect(await first.mustCtl('export_definitions', '-')).not.toContain('backup')
})

test('another node reports a queue whose node is down', async () => {
  const connection = await open(second.uri)
  await (await connection.createChannel()).assertQueue('orders')
  await connection.close()
  const states = '/detailed?family=queue_state_metrics'
  const running = 'rabbitmq_detailed_queue_state{vhost="/",queue="orders",state="running"}'
  expect([(await scrape(first, states))[running], (await scrape(second, states))[running]]).toEqual([undefined, 1])
  await second.kill()
  await until('the queue is down', async () => (await scrape(first))['rabbitmq_cluster_queues{state="down"}'] === 1)
  expect(await scrape(first)).toMatchObject({
    'rabbitmq_cluster_findings{type="node_down",code="node_down",severity="warning"}': 1,
  })
  expect(await scrape(first, states)).toMatchObject({
    'rabbitmq_detailed_queue_state{vhost="/",queue="orders",state="down"}': 1,
    'rabbitmq_detailed_queue_replicas_in_sync{vhost="/",queue="orders"}': 0,
    'rabbitmq_detailed_queue_replicas_wanted{vhost="/",queue="orders"}': 1,
  })
})
