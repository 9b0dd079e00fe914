// What the frameworks connect to: a node of its own, and a cluster of three whose last node may be killed. Warren, or RabbitMQ to compare.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, LocalNode, type LocalNodeOptions, localNodes } from '@warren/testkit/nodes'
import { RabbitmqNode, type RabbitmqNodeOptions } from '@warren/testkit/rabbitmq'

/** One alone, three joined. */
const NODES = 4
const LOOPBACK = '127.0.0.1'

/** As data: the tests run in processes of their own. */
export interface NodeAddress {
  readonly amqpPort: number
  readonly httpPort: number
  /** Whom to kill, and what `revive` starts again. */
  readonly processId: number
  readonly start:
    | { readonly kind: 'warren'; readonly options: LocalNodeOptions }
    | { readonly kind: 'rabbitmq'; readonly options: RabbitmqNodeOptions }
}

export interface Brokers {
  readonly nodes: readonly NodeAddress[]
  close(): Promise<void>
}

export async function startWarren(): Promise<Brokers> {
  const folder = mkdtempSync(join(tmpdir(), 'frameworks-'))
  writeFileSync(join(folder, 'cookie'), 'FRAMEWORKS', { mode: 0o600 })
  const nodes: LocalNode[] = []
  const httpPorts: number[] = []
  for (const { options } of await localNodes(NODES, folder)) {
    const httpPort = await freePort()
    httpPorts.push(httpPort)
    const flags = ['--http-host', LOOPBACK, '--http-port', String(httpPort)]
    nodes.push(new LocalNode({ ...options, flags }))
  }
  const close = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  }
  return started(close, async () => {
    for (const node of nodes) node.start()
    await Promise.all(nodes.map((node) => node.ready()))
    const [, seed, ...others] = nodes
    for (const node of others) await node.join(seed as LocalNode) // There are four.
    return nodes.map((node, index) => ({
      amqpPort: node.options.amqpPort,
      httpPort: httpPorts[index] ?? 0,
      processId: node.processId ?? 0,
      start: { kind: 'warren' as const, options: node.options },
    }))
  })
}

/** One node for every role: the comparison is about what it answers. */
export async function startRabbitmq(): Promise<Brokers> {
  const folder = mkdtempSync(join(tmpdir(), 'frameworks-'))
  const httpPort = await freePort()
  const options = {
    name: `frameworks-${process.pid}@localhost`,
    amqpPort: await freePort(),
    distributionPort: await freePort(),
    folder: join(folder, 'node'),
    plugins: ['rabbitmq_management'],
    settings: [`management.tcp.port = ${httpPort}`, `management.tcp.ip = ${LOOPBACK}`],
  }
  const node = new RabbitmqNode(options)
  const close = async (): Promise<void> => {
    await node.kill()
    rmSync(folder, { recursive: true, force: true })
  }
  return started(close, async () => {
    await node.start()
    return Array.from({ length: NODES }, () => ({
      amqpPort: node.amqpPort,
      httpPort,
      processId: node.processId ?? 0,
      start: { kind: 'rabbitmq' as const, options },
    }))
  })
}

/** Starts a node that was killed, with what it had; the caller ends it. */
export async function revive({ start }: NodeAddress): Promise<{ kill(): Promise<void> }> {
  if (start.kind === 'warren') {
    const node = new LocalNode(start.options)
    node.start()
    await node.ready()
    return node
  }
  const node = new RabbitmqNode(start.options)
  node.launch()
  await node.ready()
  return node
}

async function started(close: () => Promise<void>, start: () => Promise<readonly NodeAddress[]>): Promise<Brokers> {
  try {
    return { nodes: await start(), close }
  } catch (error) {
    await close()
    throw error
  }
}
