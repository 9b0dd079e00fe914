// Checks that a metadata change accepted by one node takes effect on another node at once. Each round makes a change,
// undoes it, and checks both steps.
import amqp, { type Channel, type ConfirmChannel } from 'amqplib'
import type { LocalNode } from '../nodes/index.ts'

export const CHANGES = ['bind', 'exchange bind', 'declare', 'permission', 'policy'] as const
export type Change = (typeof CHANGES)[number]

export interface Way {
  /** The node that receives the change, and the node that uses it. */
  readonly from: LocalNode
  readonly to: LocalNode
}

/** Both directions between every pair of nodes. */
export function waysBetween(nodes: readonly LocalNode[]): readonly Way[] {
  return nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })))
}

/** Returns the number of rounds in which the other node missed the change or its undoing. */
export async function roundsMissed(way: Way, change: Change, rounds: number): Promise<number> {
  const parties = await Parties.open(way)
  try {
    const round = await ROUNDS[change](parties)
    let missed = 0
    for (let i = 0; i < rounds; i += 1) if (!(await round(i))) missed += 1
    return missed
  } finally {
    await parties.close()
  }
}

type Round = (i: number) => Promise<boolean>

const ROUNDS: Readonly<Record<Change, (parties: Parties) => Promise<Round>>> = {
  bind: bindings,
  'exchange bind': exchangeBindings,
  declare: declarations,
  permission: permissions,
  policy: policies,
}

/** The message is always routable. For an unroutable one the node would read the cluster's state and hide its lag. */
async function bindings(parties: Parties): Promise<Round> {
  const { changing, name } = parties
  const queue = await parties.queue('bound')
  await parties.fanout(name)
  return async () => {
    await changing.bindQueue(queue, name, '')
    const isBound = await parties.arrives(name, queue)
    await changing.unbindQueue(queue, name, '')
    return isBound && !(await parties.arrives(name, queue))
  }
}

async function exchangeBindings(parties: Parties): Promise<Round> {
  const { changing, name } = parties
  const [queue, destination] = [await parties.queue('behind'), `${name}.behind`]
  await parties.fanout(name)
  await changing.assertExchange(destination, 'fanout', { durable: false, autoDelete: true })
  await changing.bindQueue(queue, destination, '')
  return async () => {
    await changing.bindExchange(destination, name, '')
    const isBound = await parties.arrives(name, queue)
    await changing.unbindExchange(destination, name, '')
    return isBound && !(await parties.arrives(name, queue))
  }
}

/** The argument alternates, so a node that still has the previous round's queue refuses the declaration. */
async function declarations(parties: Parties): Promise<Round> {
  const queue = `${parties.name}.declared`
  return async (i) => {
    const options = { durable: false, arguments: { 'x-max-length': 10 + (i % 2) } }
    await parties.changing.assertQueue(queue, options)
    const isThere = await parties.arrives('', queue)
    const isTheSame = await parties.using.assertQueue(queue, options).then(
      () => true,
      () => parties.reopen(),
    )
    await parties.changing.deleteQueue(queue)
    return isThere && isTheSame
  }
}

/** Checks a revoked permission. A node that lacks a granted permission rereads the cluster's state anyway. */
async function permissions(parties: Parties): Promise<Round> {
  const { name, way } = parties
  const queue = await parties.queue('permitted')
  await command(way.from, 'add_user', name, 'secret')
  const permit = (write: string): Promise<void> => command(way.from, 'set_permissions', name, '', write, '')
  await permit('.*')
  await parties.reopen(name)
  return async () => {
    await permit('^$')
    const isRefused = !(await parties.arrives('', queue, () => parties.reopen()))
    await permit('.*')
    return isRefused && (await parties.arrives('', queue))
  }
}

/** Alternates the policy between two alternate exchanges. */
async function policies(parties: Parties): Promise<Round> {
  const { name, way } = parties
  const queues = [await parties.queue('0'), await parties.queue('1')] as const
  await parties.changing.assertExchange(name, 'fanout', { durable: false })
  for (const [i, queue] of queues.entries()) {
    await parties.changing.assertExchange(`${name}.ae${i}`, 'fanout', { durable: false, autoDelete: true })
    await parties.changing.bindQueue(queue, `${name}.ae${i}`, '')
  }
  return async (i) => {
    const definition = JSON.stringify({ 'alternate-exchange': `${name}.ae${i % 2}` })
    await command(way.from, 'set_policy', name, `^${name}$`, definition)
    return parties.arrives(name, queues[i % 2 === 0 ? 0 : 1])
  }
}

async function command(node: LocalNode, name: string, ...args: readonly string[]): Promise<void> {
  if ((await node.control(name, args)) === undefined) throw new Error(`${name} failed on ${node.name}`)
}

let serial = 0

/** A client that makes changes on one node, and a client that uses them on another. */
class Parties {
  readonly way: Way
  /** The name of this pair's queues and exchanges. */
  readonly name: string
  readonly changing: Channel
  using: ConfirmChannel
  readonly #connections: amqp.ChannelModel[]

  private constructor(way: Way, connections: amqp.ChannelModel[], changing: Channel, using: ConfirmChannel) {
    serial += 1
    this.way = way
    this.name = `seen.${process.pid}.${serial}`
    this.changing = changing
    this.using = using
    this.#connections = connections
  }

  static async open(way: Way): Promise<Parties> {
    const connections = [await amqp.connect(way.from.uri), await amqp.connect(way.to.uri)] as const
    const [from, to] = connections
    return new Parties(way, [...connections], await from.createChannel(), await confirmChannel(to))
  }

  async queue(suffix: string): Promise<string> {
    const { queue } = await this.changing.assertQueue(`${this.name}.${suffix}`, { durable: false })
    return queue
  }

  /** Declares an exchange with its own queue, so that every message is routable. */
  async fanout(name: string): Promise<void> {
    await this.changing.assertExchange(name, 'fanout', { durable: false })
    const { queue } = await this.changing.assertQueue('', { exclusive: true, arguments: { 'x-max-length': 1 } })
    await this.changing.bindQueue(queue, name, '')
  }

  /** Whether a message published through the other node is in the queue once it is confirmed, or `refused`. */
  async arrives(exchange: string, queue: string, refused?: () => Promise<unknown>): Promise<boolean> {
    const isTaken = await new Promise<boolean>((resolve) => {
      const closed = (): void => resolve(false)
      this.using.once('close', closed)
      this.using.publish(exchange, exchange === '' ? queue : '', Buffer.from('x'), {}, (error: unknown) => {
        this.using.off('close', closed)
        resolve(error === null || error === undefined)
      })
    })
    if (!isTaken) await refused?.()
    return (await this.changing.get(queue, { noAck: true })) !== false
  }

  /** Replaces a closed channel, as `user` if given. Returns false, so that a failed operation can return its result. */
  async reopen(user?: string): Promise<false> {
    if (user !== undefined) {
      const connection = await amqp.connect(this.way.to.uri.replace('guest:guest', `${user}:secret`))
      this.#connections.push(connection)
    }
    const connection = this.#connections.at(-1)
    if (connection !== undefined) this.using = await confirmChannel(connection)
    return false
  }

  async close(): Promise<void> {
    await Promise.all(this.#connections.map((connection) => connection.close()))
  }
}

async function confirmChannel(connection: amqp.ChannelModel): Promise<ConfirmChannel> {
  const channel = await connection.createConfirmChannel()
  channel.on('error', () => undefined) // Some rounds expect a refusal.
  return channel
}
