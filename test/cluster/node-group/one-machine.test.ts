// Four nodes behind one name, port, log and metrics endpoint. The tests share the machine, and each leaves it running.
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ConfirmedLoad, drain, open } from '@warren/testkit/clients'
import { freePort, LocalNode, portTaken, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { allExit, hasExited, Machine } from './machine.ts'

const NAMES = ['rabbit-2', 'rabbit-3', 'rabbit-4', 'rabbit'].map((head) => `${head}@localhost`)
const QUEUES = ['q1', 'q2', 'q3', 'q4']
const GIB = 1024 ** 3

let folder: string
let machine: Machine
const ports = { http: 0, metrics: 0, stomp: 0 }

function get(port: number, path: string): Promise<Response> {
  return fetch(`http://127.0.0.1:${port}${path}`, { headers: { authorization: `Basic ${btoa('guest:guest')}` } })
}

/** The kernel chooses the node of each connection. */
async function connectToAllNodes() {
  const connections = []
  await until('every node has a client', async () => {
    connections.push(await open(machine.node.uri))
    return new Set(await machine.nodesOfClients()).size === NAMES.length
  })
  return connections
}

function additionalNode(number: number): LocalNode {
  const { options } = machine.node
  return new LocalNode({
    ...options,
    name: `rabbit-${number}@localhost`,
    clusterPort: options.clusterPort + number - 1,
  })
}

describe.runIf(process.platform === 'linux')('a machine with four nodes', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'warren-group-'))
    for (const name of Object.keys(ports)) ports[name] = await freePort()
    const definitions = {
      vhosts: [{ name: '/' }],
      users: [{ name: 'guest', password: 'guest', tags: 'administrator' }],
      permissions: [{ user: 'guest', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
      queues: QUEUES.map((name) => ({ name, vhost: '/', durable: true, auto_delete: false, arguments: {} })),
    }
    const [json, conf] = [join(folder, 'definitions.json'), join(folder, 'node.conf')]
    writeFileSync(json, JSON.stringify(definitions))
    writeFileSync(conf, `load_definitions = ${json}\nvm_memory_high_watermark.absolute = 2GiB\n`)
    const flags = ['--config', conf, '--http-port', `${ports.http}`, '--metrics-port', `${ports.metrics}`]
    machine = await Machine.create(folder, 'rabbit', { flags, ports: { stomp: ports.stomp } })
    await machine.start(4)
  })
  afterAll(async () => {
    await machine.node.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  test('NODE-GROUP-2: it reports its start once, after all nodes run and share the imported queues', async () => {
    const events = machine.log.match(
      /additional node is running|definitions imported|application started|startup complete/g,
    )
    const running = Array(3).fill('additional node is running')
    expect(events).toEqual([...running, 'definitions imported', 'application started', 'startup complete'])
    expect((await machine.column('list_queues', 'process')).sort()).toEqual(NAMES)
  })

  test('PROJECTION-1: ctl, the HTTP API and the metrics show one node with the clients and the memory of all', async () => {
    const { length } = await connectToAllNodes()
    expect(await machine.run('status')).toMatchObject({
      totals: { connection_count: length },
      vm_memory_high_watermark_limit: 2 * GIB,
    })
    const { memory_by_use: uses, file_descriptors: files } = await machine.run('status')
    const { attempts } = await machine.run('list_node_auth_attempt_stats')
    expect(attempts).toContainEqual(expect.objectContaining({ protocol: 'amqp091', auth_attempts: length }))
    const nodes = await (await get(ports.http, '/api/nodes')).json()
    expect(nodes).toMatchObject([{ name: 'rabbit@localhost', mem_limit: 2 * GIB, connection_created: length }])
    expect(nodes[0].processes.map((process) => process.mem_limit)).toEqual(Array(4).fill(GIB / 2))
    expect(await (await get(ports.http, '/api/nodes/rabbit-2@localhost')).json()).toMatchObject({ mem_limit: GIB / 2 })
    expect(await (await get(ports.http, '/api/auth/attempts/rabbit@localhost')).json()).toContainEqual(
      expect.objectContaining({ protocol: 'amqp091', auth_attempts: length }),
    )
    expect(await machine.run('cluster_status')).toMatchObject({ running_nodes: ['rabbit@localhost'], ram_nodes: [] })
    expect(await machine.node.mustCtl('cluster_status')).toContain(
      'Node: rabbit-4@localhost, group: rabbit@localhost, status: running',
    )

    const metrics = await (await get(ports.metrics, '/metrics')).text()
    expect(metrics).toContain(`\nrabbitmq_connections ${length}\n`)
    expect(metrics).toContain(`\nrabbitmq_process_max_fds ${files.total_limit}\n`)
    expect(metrics).toContain(`\nrabbitmq_memory_use_limit_bytes{use="heap"} ${uses.heap.limit}\n`)
    expect(metrics.match(/^rabbitmq_identity_info/gm)).toHaveLength(1)
    const detailed = await (await get(ports.metrics, '/metrics/detailed?family=queue_coarse_metrics')).text()
    expect(detailed.match(/^rabbitmq_detailed_queue_messages\{/gm)).toHaveLength(4)
    expect((await machine.node.mustCtl('list_queues', '--local', 'name')).match(/^q\d/gm)).toHaveLength(4)
    expect(await machine.node.mustCtl('close_all_connections', '--global', 'test')).toContain(`Closed ${length} `)
  })

  test("PROJECTION-2: only Warren's own fields name an additional node", async () => {
    const connections = await connectToAllNodes()
    for (const [index, connection] of connections.entries()) {
      const channel = await connection.createChannel()
      await channel.consume(QUEUES[index % QUEUES.length], () => {})
      if (index >= 4) continue
      for (const type of ['quorum', 'stream'])
        await channel.assertQueue(`${type}${index}`, { arguments: { 'x-queue-type': type } })
    }
    const withoutOwnFields = (value) =>
      JSON.stringify(value, (key, inner) => (/^(process|processes|additional_nodes)$/.test(key) ? undefined : inner))

    const lists = ['overview', 'nodes', 'vhosts', 'queues', 'connections', 'channels', 'consumers']
    for (const path of [...lists, ...QUEUES.map((name) => `queues/%2F/${name}`)]) {
      const text = withoutOwnFields(await (await get(ports.http, `/api/${path}`)).json())
      expect(text, path).toContain('rabbit@localhost')
      expect(text, path).not.toMatch(/rabbit-\d@/)
    }
    const { failure_domains: _, ...status } = await machine.run('cluster_status')
    expect(withoutOwnFields(status)).not.toMatch(/rabbit-\d@/)
    expect(await machine.node.list('list_queues', ['leader', 'members', 'online']).then(withoutOwnFields)).not.toMatch(
      /rabbit-\d@/,
    )
    const metrics = await (await get(ports.metrics, '/metrics')).text()
    expect(metrics.match(/^(?!rabbitmq_(?:cluster_member|replication_lag)_).*rabbit-\d@.*/gm)).toBeNull()
    const queues = await (await get(ports.http, '/api/queues')).json()
    expect([...new Set(queues.map((queue) => queue.process ?? queue.node))].sort()).toEqual(NAMES)

    const channel = await connections[0].createChannel()
    for (const { name } of queues) if (!QUEUES.includes(name)) await channel.deleteQueue(name)
    for (const connection of connections) await connection.close()
  })

  test.for([
    ['suspend_listeners', 'resume_listeners'],
    ['drain', 'revive'],
  ])('%s and %s apply to all nodes', async ([close, reopen]) => {
    await machine.run(close)
    expect(await portTaken(machine.node.options.amqpPort)).toBe(false)
    await machine.run(reopen)
    for (const connection of await connectToAllNodes()) await connection.close()
  })

  test('an additional node refuses to leave its group', async () => {
    expect((await additionalNode(2).ctl('stop_app')).stderr).toContain('Run the command on rabbit@localhost')
  })

  test('the health checks fail for an alarm or a stall of an additional node', async () => {
    await additionalNode(3).control('set_vm_memory_high_watermark', ['0'])
    expect(await (await get(ports.http, '/api/health/checks/local-alarms')).text()).toContain('rabbit-3@localhost')
    expect((await machine.run('eval', 'rabbit:alarms().')).term).toContain('memory')
    await machine.run('set_vm_memory_high_watermark', 'absolute', '2GiB')
    await machine.run('check_local_alarms')

    const status = async () => (await get(ports.http, '/api/health/checks/ready-to-serve-clients')).status
    const [, second] = machine.processIds()
    process.kill(second, 'SIGSTOP')
    try {
      await expect.poll(status).toBe(503)
      const [node] = await (await get(ports.http, '/api/nodes')).json()
      expect(node.running).toBe(false)
      expect(node.processes.filter(({ running }) => !running)).toEqual([{ name: 'rabbit-2@localhost', running: false }])
      expect((await machine.node.ctl('check_running')).stderr).toContain('unavailable: rabbit-2@localhost')
    } finally {
      process.kill(second, 'SIGCONT')
    }
    await expect.poll(status).toBe(200)
  })

  test('a second group does not share the client port', async () => {
    const other = await Machine.create(folder, 'hare', { amqpPort: machine.node.options.amqpPort })
    onTestFinished(() => other.node.kill())
    other.launch(2)
    expect(await other.node.exited()).toBe(69)
    expect(other.log).toContain(`client port ${machine.node.options.amqpPort} is in use`)
  })

  test('NODE-GROUP-4: stop_app ends the additional nodes, and start_app keeps the changed settings', async () => {
    await machine.run('set_vm_memory_high_watermark', 'absolute', '3GiB')
    await machine.node.mustCtl('rabbitmq-plugins', 'disable', 'rabbitmq_stomp')
    expect(await portTaken(ports.stomp)).toBe(false)
    const pids = machine.processIds()
    await machine.run('stop_app')
    expect(pids.map(hasExited)).toEqual([false, true, true, true])

    await machine.run('start_app')
    expect(await machine.run('status')).toMatchObject({ vm_memory_high_watermark_limit: 3 * GIB })
    expect(await portTaken(ports.stomp)).toBe(false)
  })

  test('NODE-GROUP-3: SIGTERM for all processes closes every client before any queue stops', async () => {
    const cancelled: string[] = []
    const closings = []
    for (const connection of await connectToAllNodes()) {
      const channel = await connection.createChannel()
      for (const queue of QUEUES) await channel.consume(queue, () => cancelled.push(queue))
      closings.push(once(connection, 'close'))
    }
    const pids = machine.processIds()
    for (const pid of pids.toReversed()) process.kill(pid, 'SIGTERM')
    for (const [error] of await Promise.all(closings)) expect(error.message).toContain("with reason 'shutdown'")
    expect(await machine.node.exited()).toBe(0)
    expect(pids.every(hasExited)).toBe(true)
    expect(cancelled).toEqual([])
    await machine.start(4)
  })

  test.for([1, 2, 3, 4])(
    'NODE-GROUP-1: a kill of process %i ends all, and loses no confirmed message',
    async (number) => {
      const loads = QUEUES.map((queue) => new ConfirmedLoad(queue, { perSecondMax: 1000 }))
      for (const load of loads) await load.start(machine.node.uri)
      await Promise.all(loads.map((load) => load.flows(100)))
      const pids = machine.processIds()
      process.kill(pids[number - 1], 'SIGKILL')
      await allExit(pids)
      const exitCode = await machine.node.exited()
      if (number > 1) expect(exitCode, 'the code of SIGKILL').toBe(137)
      for (const load of loads) await load.stop()

      await machine.start(4)
      for (const { queue, confirmed } of loads) {
        const { numbers } = await drain(machine.node.uri, queue, 0)
        expect(confirmed.difference(new Set(numbers)), `lost from ${queue}`).toEqual(new Set())
        expect(new Set(numbers).size, 'no duplicates').toBe(numbers.length)
        await machine.withChannel((channel) => channel.purgeQueue(queue))
      }
    },
  )
})
