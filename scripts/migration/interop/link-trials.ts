// Shovels and federation of either broker, in both directions, with queues of both types.
import assert from 'node:assert/strict'
import { take } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import type { Pair, Trial } from './pair.ts'
import type { Facts, Side } from './side.ts'

const MESSAGES = 2_000
const TYPES = ['classic', 'quorum'] as const
const PROPERTIES = { headers: { deep: { list: [1, 'x'] } }, messageId: 'm', timestamp: 5, deliveryMode: 2 }

export interface Way {
  /** The broker that runs the shovel. */
  readonly runner: Side
  readonly from: Side
  readonly to: Side
  /** The name of the shovel and of the queues at both ends. */
  readonly name: string
}

export function* linkTrials({ warren, rabbitmq }: Pair): Iterable<Trial> {
  for (const [from, to] of [[warren, rabbitmq] as const, [rabbitmq, warren] as const])
    for (const type of TYPES) {
      for (const runner of [warren, rabbitmq]) {
        const way = { runner, from, to, name: `shovel-${runner.name}-${from.name}-${type}` }
        yield [`${runner.name}'s shovel, ${type} queues, ${from.name} to ${to.name}`, () => shovel(way, type)]
      }
      const link = (kind: string): Way => ({ runner: to, from, to, name: `${kind}-${from.name}-${type}` })
      yield [`federated exchange, ${type} queues, upstream ${from.name}`, () => exchange(link('exchange'), type)]
      yield [`federated queue, ${type} queues, upstream ${from.name}`, () => queue(link('queue'), type)]
    }
  const way = { runner: warren, from: rabbitmq, to: warren, name: 'stream' }
  yield ["Warren's shovel from a stream of RabbitMQ", () => stream(way)]
  yield ["Warren's shovel from an exchange of RabbitMQ", () => backlog({ ...way, name: 'backlog' })]
}

/** Runs the shovel during `work`. */
export async function withShovel<Value>(way: Way, more: Facts, work: () => Promise<Value>): Promise<Value> {
  const { runner, from, to, name } = way
  const uriOf = (side: Side): string => (side === runner ? 'amqp://' : side.uri())
  const value = { 'src-uri': uriOf(from), 'src-queue': name, 'dest-uri': uriOf(to), 'dest-queue': name }
  const path = `/parameters/shovel/%2F/${name}`
  await runner.ask('PUT', path, { value: { ...value, 'reconnect-delay': 1, ...more } })
  try {
    return await work()
  } finally {
    await runner.ask('DELETE', path)
  }
}

export function ofType(type: string, more: Facts = {}): { readonly arguments: Facts } {
  return { arguments: { 'x-queue-type': type, ...more } }
}

async function shovel(way: Way, type: string): Promise<string> {
  const { runner, from, to, name } = way
  for (const side of [from, to]) await side.declare(name, ofType(type))
  return withShovel(way, { 'dest-add-forward-headers': true }, async () => {
    const body = Buffer.alloc(300_000, name)
    await from.work(async (channel) => {
      channel.sendToQueue(name, body, PROPERTIES)
      await channel.waitForConfirms()
    })
    const { content, properties } = await to.work((channel) => take(channel, name))
    assert(content.equals(body), 'a large body is the same')
    assert.partialDeepStrictEqual(properties, PROPERTIES)
    assert.equal(properties.headers?.['x-shovelled'][0]['shovel-name'], name)
    await listed(runner, '/shovels', (one) => one['name'] === name && one['state'] === 'running')
    await from.fill(name, MESSAGES)
    return `${MESSAGES} came, ${await to.takeAll(name, MESSAGES)} twice`
  })
}

async function stream(way: Way): Promise<string> {
  await way.from.declare(way.name, ofType('stream'))
  await way.to.declare(way.name)
  await way.from.fill(way.name, MESSAGES)
  const fromFirst = { 'src-consumer-args': { 'x-stream-offset': 'first' } }
  return `${MESSAGES} came, ${await withShovel(way, fromFirst, () => way.to.takeAll(way.name, MESSAGES))} twice`
}

/** The messages wait on the source while the shovel is down, and their queue is deleted with the shovel. */
async function backlog(way: Way): Promise<string> {
  const { runner, from, to, name } = way
  await from.work((channel) => channel.assertExchange(name, 'fanout'))
  const bindings = (): Promise<Facts[]> => from.ask('GET', `/exchanges/%2F/${name}/bindings/source`)
  const source = { 'src-queue': undefined, 'src-exchange': name }
  const twice = await withShovel(way, { ...source, 'dest-uri': 'amqp://127.0.0.1:1' }, async () => {
    await until('the queue is bound', async () => (await bindings()).length > 0)
    await from.work(async (channel) => {
      for (let number = 0; number < MESSAGES; number += 1) channel.publish(name, '', Buffer.from(`${number}`))
      await channel.waitForConfirms()
    })
    await to.declare(name)
    const value = { ...source, 'src-uri': from.uri(), 'dest-uri': 'amqp://', 'dest-queue': name }
    await runner.ask('PUT', `/parameters/shovel/%2F/${name}`, { value })
    return to.takeAll(name, MESSAGES)
  })
  await until('the queue is deleted', async () => (await bindings()).length === 0)
  return `${MESSAGES} came, ${twice} twice`
}

async function exchange(way: Way, type: string): Promise<string> {
  const { from, to, name } = way
  await to.work(async (channel) => {
    await channel.assertExchange(name, 'topic')
    await channel.assertQueue(name, ofType(type))
    await channel.bindQueue(name, name, 'wanted.#')
  })
  // RabbitMQ 3.10 does not know the key.
  return withUpstream(way, 'exchanges', to.name === 'Warren' ? { 'queue-type': type } : {}, async () => {
    const isBound = async (): Promise<boolean> =>
      (await from.ask<Facts[]>('GET', `/exchanges/%2F/${name}/bindings/source`)).length > 0
    await until('the binding is upstream', isBound)
    await from.work(async (channel) => {
      channel.publish(name, 'other', Buffer.from('-1'))
      for (let number = 0; number < MESSAGES; number += 1) channel.publish(name, 'wanted.one', Buffer.from(`${number}`))
      await channel.waitForConfirms()
    })
    const first = await to.work(async (channel) => {
      await until('one has come', async () => (await channel.checkQueue(name)).messageCount > 0)
      return channel.get(name)
    })
    assert(first !== false && first.fields.routingKey === 'wanted.one', 'only messages that match a binding arrive')
    assert.equal(first.properties.headers?.['x-received-from'].length, 1)
    return `${MESSAGES} came, ${await to.takeAll(name, MESSAGES)} twice`
  })
}

async function queue(way: Way, type: string): Promise<string> {
  const { from, to, name } = way
  for (const side of [from, to]) await side.declare(name, ofType(type))
  await from.fill(name, MESSAGES)
  const twice = await withUpstream(way, 'queues', {}, () => to.takeAll(name, MESSAGES, { timeoutMs: 30_000 }))
  return `${MESSAGES} came, ${twice} twice`
}

async function withUpstream<Value>(way: Way, kind: string, more: Facts, work: () => Promise<Value>): Promise<Value> {
  const { from, to, name } = way
  await to.ask('PUT', `/parameters/federation-upstream/%2F/${name}`, { value: { uri: from.uri(), ...more } })
  const policy = { pattern: `^${name}$`, definition: { 'federation-upstream': name }, 'apply-to': kind }
  await to.ask('PUT', `/policies/%2F/${name}`, policy)
  try {
    await listed(to, '/federation-links', (one) => one['upstream'] === name && one['status'] === 'running')
    return await work()
  } finally {
    await to.ask('DELETE', `/policies/%2F/${name}`)
    await to.ask('DELETE', `/parameters/federation-upstream/%2F/${name}`)
  }
}

function listed(side: Side, path: string, isIt: (one: Facts) => boolean): Promise<void> {
  return until(`${side.name} lists it as running`, async () => {
    const all = await side.ask<readonly Facts[]>('GET', path)
    assert(all.some(isIt), JSON.stringify(all))
    return true
  })
}
