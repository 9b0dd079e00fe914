// What other machines see of nodes with default settings. Each node has a network namespace of its own.
import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { withChannel } from '@warren/testkit/embedded'
import { captureDuring, NetworkedNodes, skipWithoutCapture, skipWithoutNamespaces } from '@warren/testkit/network'
import { clusterStatus, LocalNode, type LocalNodeOptions, until } from '@warren/testkit/nodes'
import { commitOf, extractRelease, hasReleasedCommit } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

const [AMQP_PORT, HTTP_PORT, METRICS_PORT, CLUSTER_PORT] = [5672, 15_672, 15_692, 25_672]
/** Every user, vhost and queue of the test has this in its name. */
const NAME = 'confidential'
const [USER, VHOST, QUEUE] = ['user', 'vhost', 'queue'].map((kind) => `${NAME}-${kind}`)
const BODY = 'the body of a private message'

/** Two nodes that are not started yet. The flags only undo the ports that `LocalNode` closes. */
async function twoNodes(): Promise<NetworkedNodes<LocalNode>> {
  const networked = await NetworkedNodes.make(2, (number, { namespaces, folder }) => {
    const cookieFile = join(folder, `cookie-${number}`)
    writeFileSync(cookieFile, 'TESTCOOKIE', { mode: 0o600 })
    return new LocalNode({
      name: `rabbit@${namespaces.hostName(number)}`,
      folder: join(folder, String(number), 'data'),
      cookieFile,
      amqpPort: AMQP_PORT,
      clusterPort: CLUSTER_PORT,
      flags: ['--http-port', String(HTTP_PORT), '--metrics-port', String(METRICS_PORT)],
      address: namespaces.clientAddress(number),
      launcher: namespaces.launcher(number),
    })
  })
  onTestFinished(() => networked.close())
  return networked
}

const changed = (node: LocalNode, changes: Partial<LocalNodeOptions>) => new LocalNode({ ...node.options, ...changes })

async function start(node: LocalNode): Promise<LocalNode> {
  node.start()
  await node.ready()
  return node
}

/** The ports that listen on any address but loopback. */
function openPorts({ options: { launcher } }: LocalNode): number[] {
  const lines = execFileSync(launcher[0], [...launcher.slice(1), 'ss', '-Hlntu'], { encoding: 'utf8' }).trim()
  const addresses = lines.split('\n').map((line) => line.split(/\s+/)[4])
  const open = addresses.filter((address) => !/^(?:127\.|\[::1\])/.test(address))
  return open.map((address) => Number(address.split(':').at(-1))).sort((a, b) => a - b)
}

/** Everything that a port answers to the greetings of the node's protocols. */
async function answersOf(host: string, port: number): Promise<string> {
  const greetings = [
    'AMQP\0\0\x09\x01',
    'AMQP\x03\x01\0\0',
    'GET /metrics HTTP/1.0\r\n\r\n',
    'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n',
  ]
  const sockets = [
    ...greetings.map((greeting) => connect(port, host).end(greeting, 'latin1')),
    connectTls({ port, host, rejectUnauthorized: false, ALPNProtocols: ['h2'] }).end(greetings.at(-1)),
  ]
  let answers = ''
  for (const socket of sockets) socket.on('error', () => undefined).on('data', (bytes) => (answers += bytes))
  await Promise.all(sockets.map((socket) => new Promise((closed) => socket.once('close', closed))))
  return answers
}

/** Everything that the console and the documented GET routes answer without a login, and to `guest`. */
async function httpAnswersOf(host: string): Promise<string> {
  const base = `http://${host}:${HTTP_PORT}`
  const { paths } = await (await fetch(`${base}/api/openapi.json`)).json()
  const routes = Object.keys(paths).filter((path) => paths[path].get !== undefined)
  expect(routes).toContain('/queues')

  const get = async (path: string, headers = {}): Promise<string> => (await fetch(base + path, { headers })).text()
  let answers = await get('/api/users', { authorization: `Basic ${btoa('guest:guest')}` })
  for (const path of ['/', '/metrics', ...routes.map((route) => `/api${route.replace(/\{.*?\}/g, '1')}`)])
    answers += await get(path)
  return answers
}

test('a default cluster shows no name to a client without credentials, and no content to an observer', async (context) => {
  skipWithoutCapture(context)
  const { nodes, namespaces } = await twoNodes()
  const [first, second] = await Promise.all(nodes.map(start))
  const remote = changed(first, { launcher: second.options.launcher }) // Its ctl runs on the other machine.

  let hash = ''
  const traffic = await captureDuring(namespaces, async () => {
    await second.join(first)
    await remote.mustCtl('add_user', USER, 'password')
    await first.control('add_vhost', [VHOST])
    await remote.mustCtl('set_permissions', '-p', VHOST, USER, '.*', '.*', '.*')
    const { users } = JSON.parse(await remote.mustCtl('export_definitions', '-', '--silent'))
    hash = users.find(({ name }) => name === USER).password_hash

    const url = ({ options }: LocalNode): string => `amqp://${USER}:password@${options.address}/${VHOST}`
    await withChannel({ url: url(second) }, (channel) => channel.assertQueue(QUEUE))
    await withChannel({ url: url(first) }, async (channel) => {
      channel.sendToQueue(QUEUE, Buffer.from(BODY))
      await channel.waitForConfirms()
      expect(String((await channel.get(QUEUE)).content)).toBe(BODY)
    })
  })
  expect(traffic.length, 'the recorded bytes').toBeGreaterThan(10_000)
  for (const text of [BODY, NAME, hash, Buffer.from(hash, 'base64')])
    expect(traffic.includes(text), `${text}`).toBe(false)

  for (const node of nodes) {
    const ports = openPorts(node)
    expect(ports).toEqual([AMQP_PORT, HTTP_PORT, CLUSTER_PORT])
    for (const port of ports) expect(await answersOf(node.options.address, port)).not.toContain(NAME)
    expect(await httpAnswersOf(node.options.address)).not.toContain(NAME)
  }

  // The connections that a restart opens use the key of the new cookie.
  const oldCookie = join(first.options.folder, '../old-cookie')
  writeFileSync(oldCookie, 'TESTCOOKIE', { mode: 0o600 })
  await remote.mustCtl('rotate_cookie')
  expect((await changed(remote, { cookieFile: oldCookie }).ctl('status')).stderr).toContain('authentication failed')
  await second.stop()
  await start(second)
  await until('both nodes run', async () => (await clusterStatus(first)).running.length === 2)
  for (const { logFile } of nodes) expect(readFileSync(logFile, 'utf8')).not.toContain('unencrypted')
})

test('VERSIONS-2: a cluster that cannot encrypt refuses a rolling upgrade, and upgrades by a full stop', async (context) => {
  skipWithoutNamespaces(context)
  const commit = commitOf('0.7.0')
  context.skip(!hasReleasedCommit(commit), `this clone lacks the released commit ${commit}`)
  const { nodes } = await twoNodes()
  const old = await Promise.all(nodes.map((node) => start(changed(node, { programs: extractRelease(commit) }))))
  onTestFinished(() => Promise.all(old.map((node) => node.kill())))
  await old[1].join(old[0])

  await old[1].stop()
  nodes[1].start()
  expect(await nodes[1].exited()).toBe(69)
  expect(nodes[1].logTail(1)).toContain(`node ${old[0].name} runs a release before`)

  await old[0].stop()
  await Promise.all(nodes.map(start))
  await until('both nodes run', async () => (await clusterStatus(nodes[0])).running.length === 2)
})

test("with the image's defaults, guest and anonymous clients connect only from a private address", async (context) => {
  skipWithoutNamespaces(context)
  const { nodes, namespaces, folder } = await twoNodes()
  const run = (number: number, ...command: string[]): string => {
    const [program, ...rest] = [...namespaces.launcher(number), ...command]
    return execFileSync(program, rest, { encoding: 'utf8' }).trim()
  }
  for (const number of [1, 2]) run(number, 'ip', 'address', 'add', `10.0.0.${number}/24`, 'dev', 'cluster')
  const config = join(folder, 'image.conf')
  cpSync(join(import.meta.dirname, '../../deploy/container/rabbitmq/conf.d/10-defaults.conf'), config)
  await start(changed(nodes[0], { flags: ['--config', config, '--mqtt-port', '1883', ...nodes[0].options.flags] }))

  // Prints the status of an HTTP request as guest, and the return code for an MQTT client without credentials.
  const client = `const host = process.argv[1]
    const { status } = await fetch('http://' + host + ':${HTTP_PORT}/api/users', { headers: { authorization: 'Basic ' + btoa('guest:guest') } })
    const socket = net.connect(1883, host)
    socket.write(Buffer.from('100c00044d515454040200000000', 'hex'))
    socket.once('data', (connack) => { console.log(status + ' ' + connack[3]); process.exit() })`
  expect(run(2, process.execPath, '-e', client, '10.0.0.1')).toBe('200 0')
  // The host name stands for an address of the range for benchmarks, which is not private.
  expect(run(2, process.execPath, '-e', client, namespaces.hostName(1))).toMatch(/^401 [45]$/)
})
