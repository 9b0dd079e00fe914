// The requests of monitoring programs, as their sources send them, and the fields that they cannot do without.
// packages/docs/compatibility.md has the versions that were read.
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { type ChannelModel, connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

type Fields = Record<string, unknown>

const QUEUE_TYPES = ['classic', 'quorum', 'stream']
/** The tag and the configure, write and read permissions that each program's instructions give to its user. */
const USERS = {
  zabbix: ['monitoring', '', '', '.*'],
  datadog: ['monitoring', '^aliveness-test$', '^amq\\.default$', '.*'],
  app: ['management', '.*', '.*', '.*'],
}

let broker: Broker
let admin: ApiClient
let client: ChannelModel
beforeAll(async () => {
  broker = await startBroker({ http: true, nodes: 2 })
  admin = apiClient(broker)
  for (const [name, [tags, configure, write, read]] of Object.entries(USERS)) {
    await admin('PUT', `/users/${name}`, { password: name, tags })
    await admin('PUT', `/permissions/%2F/${name}`, { configure, write, read })
  }
  client = await connect(broker.nodes[1]?.url ?? '')
  const channel = await client.createConfirmChannel()
  for (const type of QUEUE_TYPES) {
    await channel.assertQueue(`${type}.unused`, { arguments: { 'x-queue-type': type } })
    await channel.assertQueue(type, { arguments: { 'x-queue-type': type } })
    channel.sendToQueue(type, Buffer.from('x'))
  }
  channel.sendToQueue('nowhere', Buffer.from('x'), { mandatory: true })
  await channel.waitForConfirms()
})
afterAll(async () => {
  await client.close()
  await broker.stop()
})

async function read<Value = Fields>(user: string, path: string): Promise<Value> {
  const { status, json } = await apiClient(broker, user)('GET', path)
  expect(status, path).toBe(200)
  return json as Value
}

/** `paths` are separated by spaces, and may have the form `a.b`. */
function expectAll(object: Fields, paths: string, isRight: (value: unknown) => boolean): void {
  const valueAt = (path: string) => path.split('.').reduce<unknown>((value, key) => (value as Fields)?.[key], object)
  expect(
    paths.split(' ').filter((path) => !isRight(valueAt(path))),
    String(object['name']),
  ).toEqual([])
}

const isNumber = (value: unknown): boolean => typeof value === 'number'
const isBoolean = (value: unknown): boolean => typeof value === 'boolean'

test("Zabbix's templates find every item that has no default", async () => {
  const overview = await read('zabbix', '/overview')
  for (const kind of ['connections', 'channels', 'queues', 'consumers', 'exchanges'])
    expectAll(overview, `object_totals.${kind}`, isNumber)
  expectAll(
    overview,
    'queue_totals.messages queue_totals.messages_ready queue_totals.messages_unacknowledged',
    isNumber,
  )
  expectAll(overview, 'management_version rabbitmq_version', (value) => /^\d+\.\d+\.\d+$/.test(String(value)))

  for (const { name } of await read<Fields[]>('zabbix', '/nodes')) {
    const node = await read('zabbix', `/nodes/${name}?memory=true`)
    expectAll(
      node,
      'fd_used disk_free disk_free_limit mem_used mem_limit run_queue sockets_used sockets_total uptime',
      isNumber,
    )
    expectAll(node, 'running mem_alarm disk_free_alarm', isBoolean)
    expect(node['partitions']).toEqual([])
  }

  const queues = await read<Fields[]>('zabbix', '/queues')
  expect(queues.length).toBeGreaterThanOrEqual(2 * QUEUE_TYPES.length)
  for (const queue of queues) {
    expectAll(queue, 'consumers memory', isNumber)
    for (const count of ['messages', 'messages_ready', 'messages_unacknowledged'])
      expectAll(queue, `${count} ${count}_details.rate`, isNumber)
  }
})

test.each([
  'alarms',
  'local-alarms',
  'certificate-expiration/1/months',
  'virtual-hosts',
  'node-is-mirror-sync-critical',
])("Zabbix's health check %s passes", async (check) => {
  expect(await read('zabbix', `/health/checks/${check}`)).toMatchObject({ status: 'ok' })
})

test("Datadog's check completes twice, also for a queue that is deleted between two of its requests", async () => {
  for (const round of [1, 2]) {
    await admin('PUT', '/queues/%2F/short-lived', {})
    expect(await read('datadog', '/vhosts'), `round ${round}`).toMatchObject([{ name: '/' }])
    await read('datadog', '/exchanges')
    const queues = await read<Fields[]>('datadog', '/queues/%2F')
    await admin('DELETE', '/queues/%2F/short-lived')
    for (const queue of queues) {
      expectAll(queue, 'consumers memory messages message_bytes messages_details.rate', isNumber)
      expect(await read('datadog', `/queues/%2F/${queue['name']}/bindings`)).toHaveLength(1)
    }
    expectAll(await read('datadog', '/overview'), 'message_stats.confirm message_stats.drop_unroutable', isNumber)
    expect(await read('datadog', '/vhosts/%2F/connections')).toMatchObject([{ vhost: '/', state: 'running' }])
    expect(await read('datadog', '/aliveness-test/%2F')).toEqual({ status: 'ok' })
  }
})

test('Telegraf can decode its counters, which are integers in Go', async () => {
  const isIntegerOrAbsent = (value: unknown): boolean => Number.isInteger(value ?? 0)
  const overview = await read('guest', '/overview')
  expectAll(overview, 'message_stats.publish object_totals.queues queue_totals.messages', Number.isInteger)
  expect(overview['listeners']).toContainEqual(expect.objectContaining({ protocol: 'amqp' }))

  for (const node of await read<Fields[]>('guest', '/nodes')) {
    expectAll(
      node,
      'disk_free disk_free_limit fd_total fd_used mem_limit mem_used sockets_total uptime',
      Number.isInteger,
    )
    expectAll(node, 'io_read_bytes io_write_bytes gc_num', isIntegerOrAbsent)
    const { memory } = await read<{ memory: Fields }>('guest', `/nodes/${node['name']}/memory`)
    expectAll(memory, 'total.rss binary other_proc other_system queue_procs allocated_unused', Number.isInteger)
  }
  for (const queue of await read<Fields[]>('guest', '/queues')) {
    expectAll(queue, 'memory consumers messages message_bytes message_bytes_ready', Number.isInteger)
    expectAll(queue, 'message_bytes_ram message_bytes_persistent head_message_timestamp', isIntegerOrAbsent)
  }
  expect(await read('guest', '/federation-links')).toEqual([])
})

test("KEDA's scaler sees a queue over HTTP and AMQP, and an empty page once no queue matches", async () => {
  const matching = '/queues/%2F?page=1&use_regex=true&pagination=false&name=%5Escaled&page_size=100'
  await admin('PUT', '/queues/%2F/scaled', { durable: true })
  const channel = await client.createConfirmChannel()
  channel.sendToQueue('scaled', Buffer.from('x'))
  await channel.waitForConfirms()
  expect((await channel.checkQueue('scaled')).messageCount).toBe(1)
  expect(await read('app', matching)).toMatchObject({ page_count: 1, items: [{ messages: 1, messages_ready: 1 }] })

  await channel.deleteQueue('scaled')
  expect(await read('app', matching)).toMatchObject({ page_count: 0, items: [] })
})

test("the overview of a user with only the management tag counts the confirms and returns of the user's vhosts", async () => {
  await admin('PUT', '/vhosts/other', {})
  await admin('PUT', '/users/outsider', { password: 'outsider', tags: 'management' })
  await admin('PUT', '/permissions/other/outsider', { configure: '.*', write: '.*', read: '.*' })
  const other = await connect(`${broker.nodes[1]?.url}/other`)
  const channel = await other.createConfirmChannel()
  for (const mandatory of [true, true, false]) channel.sendToQueue('nowhere', Buffer.from('x'), { mandatory })
  await channel.waitForConfirms()

  const { message_stats: counts } = await read('outsider', '/overview')
  await other.close()
  expect(counts).toMatchObject({ confirm: 3, return_unroutable: 2, drop_unroutable: 1 })
  expect(counts).toHaveProperty('confirm_details.rate')
})
