// A node starts with each configuration example in the manual. Its files are replaced by test files, its ports by free
// ones, and every other host by this machine.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pemFile, tlsFiles } from '@warren/testkit/certificates'
import { readMarkdown } from '@warren/testkit/markdown'
import { freePort, LocalNode } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const ROOT = resolve(import.meta.dirname, '../..')
const PAGES = [
  'README.md',
  'packages/config/CONFIG.md',
  ...readdirSync(join(ROOT, 'packages/docs')).flatMap((name) =>
    name.endsWith('.md') ? [`packages/docs/${name}`] : [],
  ),
]
const EXAMPLES = PAGES.flatMap((page) =>
  readMarkdown(readFileSync(join(ROOT, page), 'utf8'))
    .blocks.filter(({ language }) => language === 'ini' || language === 'erlang')
    .map(({ language, line, lines }) => ({ place: `${page}:${line}`, language, text: lines.join('\n') })),
)
const NAME = 'rabbit@localhost'

interface Files {
  readonly conf?: string
  readonly advanced?: string
  readonly plugins?: string
}

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'warren-examples-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

async function startNode(folder: string, { conf = '', advanced = '[].', plugins = '[].' }: Files): Promise<LocalNode> {
  writeFileSync(join(folder, 'cookie'), 'ONECOOKIE', { mode: 0o600 })
  writeFileSync(join(folder, 'rabbitmq.conf'), conf)
  writeFileSync(join(folder, 'advanced.config'), advanced)
  writeFileSync(join(folder, 'enabled_plugins'), plugins)
  const hosts = ['amqp', 'cluster', 'http', 'metrics'].flatMap((listener) => [`--${listener}-host`, '127.0.0.1'])
  const node = new LocalNode({
    name: NAME,
    folder: join(folder, 'node'),
    cookieFile: join(folder, 'cookie'),
    amqpPort: await freePort(),
    clusterPort: await freePort(),
    flags: ['--config', join(folder, 'rabbitmq.conf'), ...hosts, '--http-port', '0', '--metrics-port', '0'],
    ...(conf.includes('cluster.ssl_options') ? { tls: tlsFiles({}) } : {}),
  })
  onTestFinished(() => node.kill())
  node.start()
  await node.ready()
  return node
}

function localised(text: string, folder: string, closedPort: number): string {
  mkdirSync(join(folder, 'logs'))
  return text
    .replace(/(cacertfile *= *)\S+/g, `$1${pemFile('ca')}`)
    .replace(/(\.certfile *= *)\S+/g, `$1${pemFile('node')}`)
    .replace(/(keyfile *= *)\S+/g, `$1${pemFile('node-key')}`)
    .replaceAll('/var/log/warren', join(folder, 'logs'))
    .replace(/^(listeners\.\S+ *= *)\S*\d$/gm, '$1127.0.0.1:0')
    .replace(/^((?:management|prometheus)\.ssl)\.port *=.*$/gm, '$1.port = 0\n$1.ip = 127.0.0.1')
    .replace(/(https?:\/\/)[^/\s"]+/g, `$1127.0.0.1:${closedPort}`)
    .replace(/^(auth_ldap\.servers\.\S+ *= *).*$/gm, `$1127.0.0.1\nauth_ldap.port = ${closedPort}`)
    .replace(/rabbit@node-1\b/g, NAME)
    .replace(/rabbit@node-(\d)/g, `rabbit$1@localhost:${closedPort}`)
    .replace(/^cluster_formation\.classic_config\.nodes\.1 *=.*$/m, '$&\ncluster_formation.discovery_retry_limit = 1')
    .replace(/rabbit(\d)@localhost/g, 'second$1@localhost') // The node whose name sorts first forms the cluster.
}

test.each(EXAMPLES)('a node starts with the example at $place', async ({ language, text }) => {
  const folder = newFolder()
  const local = localised(text, folder, await freePort())
  const node = await startNode(folder, language === 'ini' ? { conf: local } : { advanced: local })
  expect(readFileSync(node.logFile, 'utf8')).not.toMatch(/without effect|settings not applied/)
})

test('static shovels, the event exchange, the credential validator and definitions after a reset', async () => {
  const folder = newFolder()
  const definitions = {
    users: [{ name: 'app', password: 'long enough', tags: [] }],
    permissions: [{ user: 'app', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
  }
  writeFileSync(join(folder, 'definitions.json'), JSON.stringify(definitions))
  const node = await startNode(folder, {
    conf: `load_definitions = ${join(folder, 'definitions.json')}
      credential_validator.validation_backend = rabbit_credential_validator_min_password_length`,
    advanced: `[{rabbitmq_shovel, [{shovels, [{mover, [
      {source, [{uris, ["amqp://"]}, {queue, <<>>},
        {declarations, [{'queue.declare', [exclusive]}, {'queue.bind', [{exchange, <<"amq.fanout">>}]}]}]},
      {destination, [{uris, ["amqp://"]}, {declarations, [{'queue.declare', [{queue, <<"copies">>}, durable]}]},
        {publish_fields, [{exchange, <<>>}, {routing_key, <<"copies">>}]}, {add_forward_headers, true}]}]}]}]}].`,
    plugins: '[rabbitmq_shovel,rabbitmq_event_exchange].',
  })
  for (const command of ['stop_app', 'reset', 'start_app']) await node.mustCtl(command)
  expect((await node.control('list_users', []))?.rows).toMatchObject([{ user: 'app' }])
  await expect(node.mustCtl('add_user', 'weak', 'abc')).rejects.toThrow('minimum required password length is 5')
  await expect(node.mustCtl('change_password', 'app', 'abc')).rejects.toThrow('minimum required password length is 5')
  const status = async (): Promise<unknown> => (await node.control('shovel_status', []))?.rows
  await expect.poll(status, { timeout: 30_000 }).toMatchObject([{ name: 'mover', type: 'static', state: 'running' }])
  const client = await connect({
    hostname: '127.0.0.1',
    port: node.options.amqpPort,
    username: 'app',
    password: 'long enough',
  })
  const channel = await client.createChannel()
  await channel.checkExchange('amq.rabbitmq.event')
  channel.publish('amq.fanout', '', Buffer.from('hello'))
  const copy = await new Promise((resolve) => void channel.consume('copies', resolve, { noAck: true }))
  expect(copy).toMatchObject({
    content: Buffer.from('hello'),
    properties: { headers: { 'x-shovelled': [{ 'shovel-type': 'static', 'shovel-name': 'mover' }] } },
  })
  await client.close()
})

test('a static shovel moves messages between AMQP 1.0 addresses', async () => {
  const node = await startNode(newFolder(), {
    advanced: `[{rabbitmq_shovel, [{shovels, [{ten, [
      {source, [{protocol, amqp10}, {uris, ["amqp://"]}, {source_address, <<"/queues/from">>}]},
      {destination, [{protocol, amqp10}, {uris, ["amqp://"]}, {target_address, <<"/queues/to">>},
        {properties, [{content_type, <<"text/plain">>}]}, {application_properties, [{<<"hops">>, 1}]}]},
      {reconnect_delay, 0.1}]}]}]}].`,
  })
  const client = await connect(node.uri)
  const channel = await client.createChannel()
  for (const queue of ['from', 'to']) await channel.assertQueue(queue)
  channel.sendToQueue('from', Buffer.from('hello'))
  expect(await new Promise((resolve) => void channel.consume('to', resolve, { noAck: true }))).toMatchObject({
    content: Buffer.from('hello'),
    properties: { contentType: 'text/plain', headers: { hops: 1 } },
  })
  const status = { type: 'static', state: 'running', source_protocol: 'amqp10', destination_protocol: 'amqp10' }
  // A shovel moves messages while it stores its start position, and until then reports its last failure.
  const rows = async (): Promise<unknown> => (await node.control('shovel_status', []))?.rows
  await expect.poll(rows, { timeout: 30_000 }).toMatchObject([status])
  await client.close()
})
