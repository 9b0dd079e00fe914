// A node group changes its size, its name and its cluster.
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tlsFiles } from '@warren/testkit/certificates'
import { ConfirmedLoad, drain } from '@warren/testkit/clients'
import { freePort, freePortRange, type LocalNodeOptions, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import mqtt from 'mqtt'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { allExit, Machine } from './machine.ts'

const BODIES = Array.from({ length: 50 }, (_, index) => String(index))

let folder: string
let machines: Machine[]

async function create(head: string, options: Partial<LocalNodeOptions> = {}): Promise<Machine> {
  const machine = await Machine.create(folder, head, options)
  machines.push(machine)
  return machine
}

/** Declares and fills `count` queues of each type, and returns their names. */
function fill(
  machine: Machine,
  prefix: string,
  count: number,
  types = ['classic', 'quorum', 'stream'],
): Promise<string[]> {
  return machine.withChannel(async (channel) => {
    const queues: string[] = []
    for (const type of types) {
      for (let i = 0; i < count; i += 1) {
        const { queue } = await channel.assertQueue(`${type}.${prefix}.${i}`, { arguments: { 'x-queue-type': type } })
        for (const body of BODIES) channel.sendToQueue(queue, Buffer.from(body), { persistent: true })
        queues.push(queue)
      }
    }
    await channel.waitForConfirms()
    return queues
  })
}

/** The messages stay in their queues. */
function expectFilled(machine: Machine, queues: readonly string[]): Promise<void> {
  return machine.withChannel(async (channel) => {
    await channel.prefetch(2 * BODIES.length)
    for (const queue of queues) {
      const bodies: string[] = []
      const options = queue.startsWith('stream') ? { arguments: { 'x-stream-offset': 'first' } } : {}
      await channel.consume(queue, (message) => bodies.push(String(message?.content)), options)
      await expect.poll(() => bodies, { message: queue }).toEqual(BODIES)
    }
  })
}

async function additionalNodes(machine: Machine): Promise<string[]> {
  const { additional_nodes: nodes = [] } = await machine.run('cluster_status')
  return nodes.map(({ name, running }) => (running ? name : `${name} is down`))
}

function awaitFolders(machine: Machine, folders: readonly string[]): Promise<void> {
  return expect.poll(() => readdirSync(join(machine.folderOf(1), 'node-group')), { timeout: 90_000 }).toEqual(folders)
}

describe.runIf(process.platform === 'linux')('a node group', () => {
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'warren-group-'))
    machines = []
  })
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') for (const { node } of machines) console.log(node.logTail(30))
    await Promise.all(machines.map(({ node }) => node.kill()))
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  })

  test("a single node's volume grows and shrinks, also through a kill, without losing a message", async () => {
    const machine = await create('rabbit', { ports: { mqtt: await freePort() } })
    const mqttUrl = `mqtt://guest:guest@127.0.0.1:${machine.node.port('mqtt')}`
    const sessions = ['a', 'b', 'c', 'd'].map((clientId) => ({ clientId, clean: false, reconnectPeriod: 0 }))
    await machine.start(1)
    const watermark = async () => (await machine.run('status')).vm_memory_high_watermark_limit
    const configured = await watermark()
    const queues = await fill(machine, 'single', 1)
    expect(existsSync(join(machine.folderOf(1), 'node-group'))).toBe(false)
    await machine.node.stop()

    await machine.start(4)
    queues.push(...(await fill(machine, 'group', 4)))
    expect(new Set(await machine.column('list_queues', 'process')).size).toBe(4)
    for (const session of sessions) {
      const client = await mqtt.connectAsync(mqttUrl, session)
      await client.subscribeAsync('news', { qos: 1 })
      await client.endAsync()
    }
    const publisher = await mqtt.connectAsync(mqttUrl)
    await publisher.publishAsync('news', 'queued', { qos: 1 })
    await publisher.publishAsync('state', 'retained', { qos: 1, retain: true })
    await publisher.endAsync()
    const loads = [1, 2, 3, 4].map((number) => new ConfirmedLoad(`live.${number}`, { perSecondMax: 200 }))
    for (const { queue } of loads) await machine.withChannel((channel) => channel.assertQueue(queue))
    await machine.node.stop()

    await machine.start(2)
    for (const load of loads) await load.start(machine.node.uri)
    await awaitFolders(machine, ['2'])
    for (const load of loads) await load.stop()
    expect(await additionalNodes(machine)).toEqual(['rabbit-2@localhost'])
    await expect.poll(async () => Math.abs((await watermark()) - configured), { message: 'rounding' }).toBeLessThan(2)
    await machine.node.stop()

    await machine.start(1)
    await machine.node.kill()
    await allExit([Number([...machine.log.matchAll(/additional node starts.*process=(\d+)/g)].at(-1)[1])])
    await machine.start(1)
    await awaitFolders(machine, [])
    await machine.node.kill()

    await machine.start(1)
    expect(await additionalNodes(machine)).toEqual([])
    await expectFilled(machine, queues)
    for (const { queue, confirmed } of loads) {
      const { numbers } = await drain(machine.node.uri, queue, 0)
      expect(confirmed.size).toBeGreaterThan(0)
      expect(confirmed.difference(new Set(numbers)), `lost from ${queue}`).toEqual(new Set())
    }
    for (const session of sessions) {
      const received: string[] = []
      const client = mqtt.connect(mqttUrl, session).on('message', (_, body) => received.push(String(body)))
      await client.subscribeAsync('state')
      await expect.poll(() => received.sort()).toEqual(['queued', 'retained'])
      await client.endAsync()
    }
  })

  test('NODE-GROUP-5: a start removes a vacated node, unless a queue has a replica on it', async () => {
    const machine = await create('rabbit')
    await machine.start(2)
    const queues = await fill(machine, 'group', 2)
    await machine.node.stop()
    await machine.start(3)
    await machine.node.stop()
    for (const number of [2, 3]) renameSync(machine.folderOf(number), `${machine.folderOf(number)}.vacated`)

    await machine.start(2)
    await awaitFolders(machine, ['2'])
    expect(await additionalNodes(machine)).toEqual(['rabbit-2@localhost'])
    await expectFilled(machine, queues)
  })

  test('a node that cannot start prevents the start of its group, until the count is lowered', async () => {
    const machine = await create('rabbit')
    const port = machine.node.options.clusterPort + 1
    const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    machine.launch(2)
    expect(await machine.node.exited()).toBe(69)
    expect(machine.log).toContain(`warren: node rabbit-2@localhost: the inter-node port ${port} cannot be opened`)

    await machine.start(1)
    await awaitFolders(machine, [])
  })

  test('a bad count or another platform ends the command with the reason, before it writes any data', async () => {
    const machine = await create('rabbit')
    machine.launch(17)
    expect(await machine.node.exited()).toBe(78)
    expect(machine.log).toMatch(/warren: .*--nodes-per-machine.*1 to 16/)

    const preload = join(folder, 'darwin.cjs')
    writeFileSync(preload, "Object.defineProperty(process, 'platform', { value: 'darwin' })")
    machine.launch(2, { launcher: ['env', `NODE_OPTIONS=--require ${preload}`] })
    expect(await machine.node.exited()).toBe(78)
    expect(machine.log).toContain('warren: nodes_per_machine = 2: only Linux')
    expect(existsSync(machine.folderOf(1))).toBe(false)
  })

  test('the additional nodes follow a new name and port of the first', async () => {
    const machine = await create('rabbit')
    await machine.start(2)
    const queues = await fill(machine, 'group', 2)
    await machine.node.stop()
    const name = 'hare@127.0.0.1'
    await machine.node.mustCtl('rename_cluster_node', machine.node.name, name, '--data-dir', machine.folderOf(1))

    await machine.start(3, { name, clusterPort: await freePortRange(3) })
    await expect.poll(() => additionalNodes(machine)).toEqual(['hare-2@127.0.0.1', 'hare-3@127.0.0.1'])
    await expectFilled(machine, queues)
  })

  test('a group joins and leaves a cluster as one node, with inter-node TLS and a rotated cookie', async () => {
    const [one, other] = [await create('one', { tls: tlsFiles({}) }), await create('other', { tls: tlsFiles({}) })]
    await Promise.all([one.start(1), other.start(2)])
    await other.run('join_cluster', one.address)
    expect(await additionalNodes(one)).toEqual(['other-2@localhost'])
    const queues = await fill(other, 'joined', 2)
    await one.run('rotate_cookie')

    await other.run('stop_app')
    expect((await other.node.ctl('reset')).stderr).toMatch(/classic\.joined\.0.*classic\.joined\.1/s)
    expect(existsSync(other.folderOf(2))).toBe(false)
    expect(await additionalNodes(one)).toEqual([])
    await expectFilled(
      one,
      queues.filter((name) => !name.startsWith('classic')),
    )
    await other.run('start_app')
    expect(await additionalNodes(other)).toEqual(['other-2@localhost'])
    expect(await other.column('list_queues', 'name')).toEqual([])
  })

  test('a group starts although one of its nodes was forgotten, and keeps the data of that node', async () => {
    const [one, other] = [await create('one'), await create('other')]
    await Promise.all([one.start(1), other.start(2)])
    await other.run('join_cluster', one.address)
    await other.run('stop_app')
    await one.run('forget_cluster_node', 'other-2@localhost')

    await other.run('start_app')
    expect(await additionalNodes(one)).toEqual(['other-2@localhost'])
    await awaitFolders(other, ['2', expect.stringMatching(/^2\.forgotten-/)])
  })

  test('a wiped machine with a lower count leaves no dead member, and its old volume can return', async () => {
    const [one, other] = [await create('one'), await create('other')]
    await Promise.all([one.start(1), other.start(2)])
    await other.run('join_cluster', one.address)
    const queues = await fill(other, 'joined', 8, ['classic'])
    const volume = other.folderOf(1)
    await other.node.stop()
    renameSync(volume, `${volume}.old`)

    await other.start(1)
    await other.run('join_cluster', one.address)
    await until('the surplus node is removed', () => other.log.includes('surplus node removed'), 90_000)
    await expect.poll(() => additionalNodes(one)).toEqual([])
    await expect.poll(() => one.column('list_queues', 'state')).toEqual(queues.map(() => 'running'))
    await other.node.stop()

    rmSync(volume, { recursive: true })
    renameSync(`${volume}.old`, volume)
    await other.start(2)
    await expectFilled(one, queues)
  })

  test('a surplus node that has lost the only replica of a stream stays a member, and prevents no start', async () => {
    const machine = await create('rabbit')
    await machine.start(2)
    await fill(machine, 'group', 2, ['stream'])
    await machine.node.stop()
    rmSync(machine.folderOf(2), { recursive: true })

    for (const starts of [1, 2]) {
      await machine.start(1)
      const refusals = () => machine.log.match(/was not replaced.*forget_cluster_node rabbit-2@localhost/g)?.length
      await expect.poll(refusals, { timeout: 90_000 }).toBe(starts)
      expect(await additionalNodes(machine)).toEqual(['rabbit-2@localhost is down'])
      await machine.node.stop()
    }
  })

  test('a group with peer discovery does not count its own nodes as peers', async () => {
    const flags = ['--config', join(folder, 'node.conf')]
    const [one, other] = [await create('one', { flags }), await create('other', { flags })]
    const lines = [
      'peer_discovery_backend = classic_config',
      'discovery_retry_limit = 1',
      'target_cluster_size_hint = 2',
      ...machines.map(({ address }, index) => `classic_config.nodes.${index + 1} = ${address}`),
    ]
    writeFileSync(flags[1], lines.map((line) => `cluster_formation.${line}\n`).join(''))
    await one.start(2)
    for (let i = 0; i < 10; i += 1) await expect(connect(one.node.uri)).rejects.toThrow()

    await other.start(2)
    expect(await additionalNodes(one)).toEqual(['one-2@localhost', 'other-2@localhost'])
    await until('the additional node accepts clients', () =>
      one.withChannel(async () => (await one.nodesOfClients()).includes('one-2@localhost')),
    )
  })

  test('a standby group that has restarted without the primary site is promoted with all messages', async () => {
    const [east, west] = [await create('east', { site: 'east' }), await create('west', { site: 'west' })]
    await Promise.all([east.start(1), west.start(2)])
    await west.run('join_cluster', east.address)
    await until('the standby group runs', () => west.log.match(/additional node is running/g).length === 2)
    const queues = await fill(east, 'copied', 2)
    const filledAtMs = Date.now()
    await until('the standby site has the messages', async () => {
      const { standby } = await west.run('cluster_status')
      return standby.confirmed_before > filledAtMs
    })
    await east.node.kill()
    await west.node.stop()

    await west.start(2)
    await west.node.mustCtl('promote_standby', '--force')
    await expectFilled(west, queues)
  })
})
