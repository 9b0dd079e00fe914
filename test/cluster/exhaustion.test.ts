// A real node runs out of file descriptors, memory and disk space while clients connect, publish and consume. It has to
// refuse or block them, keep serving its established clients, and recover. MQTT is the protocol that has all four layers.
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { connect as connectTcp } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { SmallDisk } from '@warren/testkit/drill'
import { freePort, LocalNode, residentMib, until } from '@warren/testkit/nodes'
import { connect } from 'mqtt'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'

const MIB = 1024 * 1024
const DESCRIPTORS = 250
const LAYERS = ['mqtt', 'mqtts', 'ws', 'wss']
/** The second size exceeds an I/O thread's window. */
const BODIES = [Buffer.from('small'), Buffer.alloc(MIB, 'large')]
const PRELOAD = new URL('./exhaustion.js', import.meta.url).href
const WAIT = { timeout: 120_000 }

const authority = new Authority()
authority.issue('server')
afterAll(() => authority.remove())
const ca = readFileSync(authority.file('ca'))

/** Only root can mount the small file system. */
describe.runIf(process.platform === 'linux' && process.getuid() === 0).each([0, 2, 4])('%i I/O threads', (threads) => {
  const ports = {}
  const clients = []
  let folder: string
  let disk: SmallDisk
  let node: LocalNode
  let established = []

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'warren-exhaustion-'))
    disk = new SmallDisk(join(folder, 'disk'), 400)
    for (const name of [...LAYERS, 'http', 'amqp', 'cluster']) ports[name] = await freePort()
    const settings = [
      `mqtt.listeners.ssl.default = 127.0.0.1:${ports.mqtts}`,
      `web_mqtt.ssl.port = ${ports.wss}`,
      ...['ssl_options', 'web_mqtt.ssl'].flatMap((prefix) => [
        `${prefix}.certfile = ${authority.file('server')}`,
        `${prefix}.keyfile = ${authority.file('server-key')}`,
      ]),
    ]
    writeFileSync(join(folder, 'node.conf'), `${settings.join('\n')}\n`)
    writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
    const variables = [`NODE_OPTIONS=--import=${PRELOAD}`, `WARREN_IO_THREADS=${threads}`, 'WARREN_TEST_MOVE_SOCKETS=1']
    // A node with a small watermark sets these for itself, but a test's node does not start twice.
    const allocator = [`MALLOC_MMAP_THRESHOLD_=${MIB / 4}`, `MALLOC_TRIM_THRESHOLD_=${16 * MIB}`]
    node = new LocalNode({
      name: 'rabbit@localhost',
      folder: join(folder, 'node'),
      cookieFile: join(folder, 'cookie'),
      amqpPort: ports.amqp,
      clusterPort: ports.cluster,
      ports: { mqtt: ports.mqtt, 'web-mqtt': ports.ws },
      flags: ['--config', join(folder, 'node.conf'), '--http-port', `${ports.http}`],
      launcher: ['prlimit', `--nofile=${DESCRIPTORS}`, 'env', ...variables, ...allocator],
    })
    symlinkSync(join(folder, 'disk'), node.options.folder) // The log stays on the large disk.
    node.start()
    await node.ready()
    established = await Promise.all(LAYERS.map(openPair))
  })
  afterAll(async () => {
    for (const client of clients) client.end(true)
    await node?.kill()
    disk?.close()
    rmSync(folder, { recursive: true, force: true })
  })

  const status = async () => (await node.control('status', [], 60_000)).value
  const alarms = async () => (await status()).alarms.length
  const run = async (...words) => expect(await node.control(words[0], words.slice(1), 60_000)).toBeDefined()
  const openDescriptors = () => readdirSync(`/proc/${node.processId}/fd`).length
  const vhostsStatus = () =>
    fetch(`http://127.0.0.1:${ports.http}/api/vhosts`, {
      headers: { authorization: `Basic ${btoa('guest:guest')}`, connection: 'close' },
    }).then(({ status }) => status, String)

  /** Resolves to undefined if the node closes the connection. */
  function open(layer, options = {}) {
    const login = { username: 'guest', password: 'guest', protocolVersion: 5, keepalive: 0, connectTimeout: 120_000 }
    const client = connect(`${layer}://localhost:${ports[layer]}/ws`, { ...login, ca, reconnectPeriod: 0, ...options })
    clients.push(client.on('error', () => {}))
    return new Promise((resolve) => client.once('connect', () => resolve(client)).once('close', () => resolve()))
  }

  /** A publisher, and a subscriber with a durable queue, which acknowledges one message at a time when `gate` allows. */
  async function openPair(layer) {
    const topic = `${layer}-${clients.length}`
    const properties = { sessionExpiryInterval: 3600, receiveMaximum: 1 }
    const [publisher, subscriber] = await Promise.all([open(layer), open(layer, { clientId: topic, properties })])
    const pair = { publisher, subscriber, gate: Promise.resolve(), sent: [], received: [] }
    subscriber.handleMessage = ({ payload }, acknowledge) => {
      pair.received.push(payload.length)
      void pair.gate.then(() => acknowledge())
    }
    await subscriber.subscribeAsync(topic, { qos: 1 })
    pair.publish = (body) => {
      pair.sent.push(body.length)
      return publisher.publishAsync(topic, body, { qos: 1 })
    }
    return pair
  }

  const publishAll = (pairs) => Promise.all(pairs.flatMap((pair) => BODIES.map(pair.publish)))

  async function expectReceived(pairs) {
    await expect.poll(() => pairs.map(({ received }) => received), WAIT).toEqual(pairs.map(({ sent }) => sent))
  }

  async function expectServed(pairs) {
    await publishAll(pairs)
    await expectReceived(pairs)
  }

  async function expectRecovered() {
    const pairs = await Promise.all(LAYERS.map(openPair))
    await expectServed([...established, ...pairs])
    expect(await vhostsStatus()).toBe(200)
    await Promise.all(pairs.flatMap(({ publisher, subscriber }) => [publisher.endAsync(), subscriber.endAsync()]))
  }

  async function toggleDescriptors() {
    const count = () => readFileSync(node.logFile, 'utf8').split('the test has changed').length
    const before = count()
    node.signal('SIGWINCH')
    await until('the node has handled the signal', () => count() > before)
  }

  /** The subscribers work off a backlog during the alarm, and the publishes of that time complete after it. */
  async function expectBlockedUntilEnd(exhaust, restore) {
    const gate = Promise.withResolvers()
    for (const pair of established) pair.gate = gate.promise
    await publishAll(established)
    await exhaust()
    await expect.poll(alarms, WAIT).toBeGreaterThan(0)
    gate.resolve()
    await expectReceived(established)

    let confirms = 0
    const publishes = established.flatMap((pair) => BODIES.map((body) => pair.publish(body).then(() => confirms++)))
    const states = async () => (await node.list('list_connections', ['state'])).rows.map(({ state }) => state)
    await expect.poll(async () => (await states()).filter((state) => state === 'blocked'), WAIT).toHaveLength(4)
    for (const layer of LAYERS) await (await open(layer)).endAsync()
    expect(confirms).toBe(0)

    await restore()
    await Promise.all(publishes)
    await expectRecovered()
  }

  // This test comes first, so that the node has not loaded its HTTP API yet.
  test('without a free descriptor, new clients are refused and no established one is closed', async () => {
    for (const layer of LAYERS) {
      const idleCount = openDescriptors()
      await toggleDescriptors()
      // One client after the other takes a descriptor, so one of them finds none for its transfer to a thread.
      const admitted = []
      while (admitted.length < 20 && (admitted.length === 0 || admitted.at(-1) !== undefined)) {
        admitted.push(await open(layer))
        if (admitted.length === 5) await vhostsStatus()
      }
      expect(admitted.pop(), `the last client over ${layer}`).toBeUndefined()

      for (const client of admitted) await client.publishAsync('unrouted', 'served', { qos: 1 })
      await expectServed(established)
      await toggleDescriptors()
      await Promise.all(admitted.map((client) => client.endAsync()))
      await expect.poll(openDescriptors, WAIT).toBeLessThanOrEqual(idleCount + 3)
    }
    await expectRecovered()
  })

  test('a crowd on all ports leaves the node its reserve of descriptors, also during its handshakes', async () => {
    const idleCount = openDescriptors()
    const { sockets_limit: limit } = (await status()).file_descriptors
    const crowd = LAYERS.flatMap((layer) =>
      Array.from({ length: DESCRIPTORS / 2 }, () => connectTcp(ports[layer], '127.0.0.1').on('error', () => {})),
    )
    const leave = () => {
      for (const socket of crowd) socket.destroy()
    }
    onTestFinished(leave)
    await expect.poll(() => crowd.filter((socket) => !socket.resume().closed).length, WAIT).toBeLessThanOrEqual(limit)

    expect(openDescriptors()).toBeLessThan(DESCRIPTORS - 20)
    await expect
      .poll(() => readFileSync(node.logFile, 'utf8'), WAIT)
      .toContain('clients use all the file descriptors that they may')
    expect(await vhostsStatus()).toBe(200)
    await expectServed(established)

    leave()
    await expect.poll(openDescriptors, WAIT).toBeLessThanOrEqual(idleCount + 3)
    await expectRecovered()
  })

  test('a full disk blocks the publishers until it has space again', () =>
    expectBlockedUntilEnd(
      () => disk.fill(),
      () => disk.free(),
    ))

  test('a memory alarm blocks the publishers until it ends', () =>
    expectBlockedUntilEnd(
      () => run('set_vm_memory_high_watermark', 'absolute', '1MB'),
      () => run('set_vm_memory_high_watermark', 'absolute', '2GiB'),
    ))

  test('uploads of twice the watermark stay near it, and their alarm ends when their clients have gone', async () => {
    const startMib = residentMib(node.processId)
    writeFileSync(`/proc/${node.processId}/clear_refs`, '5') // Resets the peak of the resident memory.
    const layers = [...LAYERS, ...Array(4).fill('wss')].flatMap((layer) => Array(4).fill(layer))
    const uploaders = await Promise.all(layers.map((layer) => open(layer, { wsOptions: { generateMask() {} } })))
    await run('set_vm_memory_high_watermark', 'absolute', `${Math.round(startMib) + 50}MiB`)

    const body = Buffer.alloc(15 * MIB)
    let ended = 0
    for (const client of uploaders) {
      void Promise.race([client.publishAsync('unrouted', body, { qos: 1 }), once(client, 'close')]).then(
        () => ended++,
        () => ended++,
      )
    }
    await expect.poll(() => ended, WAIT).toBeGreaterThanOrEqual(uploaders.length / 4)
    for (const client of uploaders) client.stream.destroy()

    // A lasting alarm may close a publisher with a partial message, so the others publish only after it.
    await expect.poll(alarms, WAIT).toBe(0)
    await expectRecovered()
    const peakKib = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${node.processId}/status`, 'latin1'))[1]
    expect(peakKib / 1024 - startMib, 'the growth in MiB').toBeLessThan(200)
  })
})
