// Migrates traffic of all five protocols from RabbitMQ 4 and back. Every queue receives the messages of all publishers,
// and has a twin that is excluded from the migration. A consumer must see in the queue what it sees in the twin.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { until } from '@warren/testkit/nodes'
import rhea from 'rhea'
import { ofType } from './link-trials.ts'
import { migrate } from './move-trials.ts'
import type { Pair, Trial } from './pair.ts'
import {
  connectAmqp10,
  PER_ROUND,
  type Ports,
  PROTOCOLS,
  type ProtocolName,
  type Received,
  receive,
  startPublishers,
  subscribeDevice,
} from './protocol-clients.ts'
import type { Facts, Side } from './side.ts'
import { streamTrials } from './stream-trials.ts'

/** Half of the rounds are a backlog, and the others are published while the messages move. */
const ROUNDS = 20
const BACKLOG = 1_000
const AROUND_DECIMAL = 100
const EQUAL_BODIES = 20
const MOVE_MS = 120_000
const QUEUES = PROTOCOLS.flatMap((protocol) =>
  (protocol === 'mqtt' ? ['session'] : ['classic', 'quorum']).map((type) => ({ protocol, type })),
)

type Expected = Map<ProtocolName, readonly Received[]>

export function protocolTrials(pair: Pair): readonly Trial[] {
  if (!pair.isRelease4) return streamTrials(pair)
  const expected: Expected = new Map()
  return [
    ['a shovel spares the messages around one that RabbitMQ cannot deliver', () => blockedShovel(pair)],
    ['AMQP 1.0 shovels in both directions', () => amqp10Shovels(pair)],
    ['consumers on Warren receive what RabbitMQ delivers', () => moveHere(pair, expected)],
    ['verify counts the messages that RabbitMQ has lost', () => purge(pair)],
    ['consumers on RabbitMQ receive the same after the way back', () => moveBack(pair, expected)],
    ...streamTrials(pair),
  ]
}

function warrenPorts({ warrenNode }: Pair): Ports {
  return { amqp: Number(new URL(warrenNode.uri).port), mqtt: warrenNode.port('mqtt'), stomp: warrenNode.port('stomp') }
}

/** Leaves `poisoned` on RabbitMQ for the migration: a message with a UUID, and ordinary ones. */
async function blockedShovel({ rabbitmq, warren, rabbitmqPorts }: Pair): Promise<string> {
  for (const side of [rabbitmq, warren]) await side.declare('poisoned', ofType('quorum'))
  await sendAmqp10(rabbitmqPorts, 'poisoned', {
    body: rhea.message.data_section(Buffer.from(String(BACKLOG))),
    application_properties: { key: rhea.types.wrap_uuid(Buffer.alloc(16, 7)) },
  })
  await rabbitmq.fill('poisoned', BACKLOG)
  const ends = { 'src-uri': rabbitmq.uri(), 'src-queue': 'poisoned', 'dest-uri': 'amqp://', 'dest-queue': 'poisoned' }
  await warren.ask('PUT', '/parameters/shovel/%2F/blocked', { value: { ...ends, 'reconnect-delay': 0.02 } })
  let reason = ''
  const hasBackedOff = async (): Promise<boolean> => {
    reason = String((await warren.ask('GET', '/shovels/vhost/%2F/blocked').catch((): Facts => ({})))['reason'])
    return /failed [5-9] times/.test(reason)
  }
  await until('the shovel has failed five times', hasBackedOff, MOVE_MS)
  await warren.ask('DELETE', '/parameters/shovel/%2F/blocked')
  assert.equal((await warren.ready('poisoned')) + (await rabbitmq.ready('poisoned')), BACKLOG + 1)
  return reason
}

async function sendAmqp10(ports: Pick<Ports, 'amqp'>, queue: string, message: rhea.Message): Promise<void> {
  const client = connectAmqp10(ports)
  const sender = client.open_sender(`/queues/${queue}`)
  await once(sender, 'sendable')
  sender.send({ durable: true, ...message })
  await once(sender, 'accepted')
  client.close()
}

async function amqp10Shovels(pair: Pair): Promise<string> {
  const { rabbitmq, warren, rabbitmqPorts } = pair
  for (const side of [rabbitmq, warren]) for (const queue of ['ten-in', 'ten-out']) await side.declare(queue)
  const large = `amqp10-large-0${'x'.repeat(3_000_000)}`
  await sendAmqp10(rabbitmqPorts, 'ten-in', { body: large, subject: 'large' })
  const shovel = (name: string, from: string, source: string, to: string, target: string): Promise<unknown> => {
    const ends = { 'src-uri': from, 'src-address': source, 'dest-uri': to, 'dest-address': target }
    const value = { ...ends, 'src-protocol': 'amqp10', 'dest-protocol': 'amqp10' }
    return warren.ask('PUT', `/parameters/shovel/%2F/${name}`, { value })
  }
  await shovel('in', pair.rabbitmqNode.uri, '/queues/ten-in', 'amqp://', '/queues/ten-in')
  await shovel('out', 'amqp://', '/queues/ten-in', pair.rabbitmqNode.uri, '/queues/ten-out')
  const [first] = await receive('amqp10', rabbitmqPorts, 'ten-out', 1)
  assert.partialDeepStrictEqual(first?.seen, { body: large, subject: 'large' })
  await rabbitmq.fill('ten-in', 3 * BACKLOG)
  const duplicates = await rabbitmq.takeAll('ten-out', 3 * BACKLOG)
  assert.equal(duplicates, 0)
  for (const name of ['in', 'out']) await warren.ask('DELETE', `/parameters/shovel/%2F/${name}`)
  return `${3 * BACKLOG + 1} messages went to Warren and back`
}

async function moveHere(pair: Pair, expected: Expected): Promise<string> {
  const { rabbitmq, warren, rabbitmqPorts } = pair
  for (const role of ['twin', 'moved']) {
    await subscribeDevice(rabbitmqPorts, `${role}-mqtt-session`, 'all/#')
    for (const { protocol, type } of QUEUES.filter((one) => one.protocol !== 'mqtt')) {
      const queue = `${role}-${protocol}-${type}`
      await rabbitmq.declare(queue, ofType(type))
      await rabbitmq.work(async (channel) => {
        for (const key of ['all.#', `${protocol}.#`]) await channel.bindQueue(queue, 'amq.topic', key)
      })
    }
  }
  await fillWithDecimal(pair)
  await fillWithEqualBodies(pair)
  await publishAround(rabbitmqPorts, () => migrate(pair, 'start', rabbitmq.api(), '--exclude', 'twin-'))
  for (const { protocol, type } of QUEUES)
    expected.set(protocol, await receive(protocol, rabbitmqPorts, `twin-${protocol}-${type}`, count(protocol)))
  const compared = await compare(warrenPorts(pair), expected)
  await warren.takeAll('poisoned', BACKLOG + 1)
  for (const type of ['classic', 'quorum']) {
    const received = await receive('amqp091', warrenPorts(pair), `decimal-${type}`, AROUND_DECIMAL)
    for (const { id, seen } of received)
      assert.partialDeepStrictEqual(seen, { headers: decimalHeaders(Number(id)) }, `message ${id} in decimal-${type}`)
  }
  await assertEqualBodiesDiffer(pair)
  return `${compared}\n${await migrate(pair, 'verify')}`
}

/** Requeued AMQP 1.0 messages that differ only in a binary correlation id. */
async function fillWithEqualBodies({ rabbitmq, rabbitmqPorts }: Pair): Promise<void> {
  await rabbitmq.declare('equal', ofType('quorum'))
  for (let number = 0; number < EQUAL_BODIES; number += 1)
    await sendAmqp10(rabbitmqPorts, 'equal', {
      body: rhea.message.data_section(Buffer.from('ping')),
      correlation_id: rhea.types.wrap_binary(Buffer.of(number)) as never, // rhea takes typed values, too.
      ...{ message_id: 'm', reply_to: '/queues/r', content_type: 'text/plain', group_id: 'g' },
      creation_time: new Date(1_700_000_000_000),
      application_properties: { raw: Buffer.from('raw'), n: 1, half: 0.5, flag: true },
    })
  await rabbitmq.work(async (channel) => {
    for (let left = EQUAL_BODIES; left > 0; left -= 1) await channel.get('equal')
  })
}

async function assertEqualBodiesDiffer(pair: Pair): Promise<void> {
  const client = connectAmqp10(warrenPorts(pair))
  const seen: unknown[][] = []
  client.open_receiver('/queues/equal').on('message', ({ message }: rhea.EventContext) => {
    seen.push([message?.correlation_id, message?.application_properties?.['raw']])
  })
  await until('the equal messages have moved', () => seen.length >= EQUAL_BODIES, MOVE_MS)
  client.close()
  const sent = Array.from({ length: EQUAL_BODIES }, (_, number) => [Buffer.of(number), Buffer.from('raw')])
  assert.deepEqual(new Set(seen), new Set(sent))
}

/** RabbitMQ ends the AMQP 1.0 connection that is to receive a header of type decimal. */
async function fillWithDecimal({ rabbitmq }: Pair): Promise<void> {
  for (const type of ['classic', 'quorum']) {
    await rabbitmq.declare(`decimal-${type}`, ofType(type))
    await rabbitmq.work(async (channel) => {
      for (let number = 0; number < AROUND_DECIMAL; number += 1)
        channel.sendToQueue(`decimal-${type}`, Buffer.from(String(number)), { headers: decimalHeaders(number) })
      await channel.waitForConfirms()
    })
  }
}

function decimalHeaders(number: number): object {
  return number === 40 ? { price: { '!': 'decimal', value: { places: 2, digits: 1999 } } } : { nested: [number] }
}

/** Purges a queue whose shovel is held up by a destination that refuses messages. */
async function purge(pair: Pair): Promise<string> {
  const { rabbitmq, warren, warrenNode } = pair
  await rabbitmq.declare('purged')
  await rabbitmq.fill('purged', 50)
  const policy = { pattern: '^purged$', definition: { 'max-length': 0, overflow: 'reject-publish' } }
  await warren.ask('PUT', '/policies/%2F/full', policy)
  await rabbitmq.fill('purged', 2 * BACKLOG)
  await migrate(pair, 'start')
  await until('the shovel consumes', async () => (await rabbitmq.ready('purged')) < 2 * BACKLOG + 50, MOVE_MS)
  const isListed = async (): Promise<boolean> =>
    (await rabbitmq.ask<readonly { readonly queue: Facts }[]>('GET', '/consumers')).some(
      ({ queue }) => queue['name'] === 'purged',
    )
  await until('RabbitMQ lists the link of the shovel', isListed, MOVE_MS)
  const { queues } = await warren.ask<{ readonly queues: readonly Facts[] }>('GET', '/migration')
  assert.partialDeepStrictEqual(queues, [{ name: 'purged', consumers_there: 0, to: 'here' }])
  const { messageCount } = await rabbitmq.work((channel) => channel.purgeQueue('purged'))
  await warren.ask('DELETE', '/policies/%2F/full')
  let output = ''
  const isReported = async (): Promise<boolean> => {
    const { exitCode, stdout } = await warrenNode.ctl('migrate', 'verify')
    output = stdout
    return exitCode === 65
  }
  await until('verify fails', isReported, MOVE_MS)
  assert.match(output, new RegExp(`"purged".*: ${messageCount} messages left the queue on RabbitMQ`))
  await warren.crash()
  assert.ok(await isReported(), output)
  assert.notEqual((await warrenNode.ctl('migrate', 'finish')).exitCode, 0)
  await migrate(pair, 'finish', '--force')
  await warren.work((channel) => channel.purgeQueue('purged'))
  return output.split('\n').find((line) => line.includes('"purged"')) ?? ''
}

async function moveBack(pair: Pair, expected: Expected): Promise<string> {
  const { rabbitmq, warren, rabbitmqPorts } = pair
  const ports = warrenPorts(pair)
  await subscribeDevice(ports, 'new-mqtt-session', 'all/#')
  await publishAround(ports, () => migrate(pair, 'back', rabbitmq.api(), '--exclude', 'twin-'))
  const compared = await compare(rabbitmqPorts, expected)
  assertSame('mqtt', await receive('mqtt', rabbitmqPorts, 'new-mqtt-session', count('mqtt')), expected)
  for (const side of [warren, rabbitmq]) await deleteTwins(side)
  await until('nothing is left', async () => /Nothing is left/.test(await migrate(pair, 'status')), MOVE_MS)
  const finished = await migrate(pair, 'finish')
  assert.match(finished, /none is missing/)
  return `${compared}\n${finished}`
}

async function deleteTwins(side: Side): Promise<void> {
  for (const { name } of await side.ask<readonly Facts[]>('GET', '/queues'))
    if (String(name).includes('twin-')) await side.ask('DELETE', `/queues/%2F/${name}`)
}

async function publishAround(ports: Ports, step: () => Promise<unknown>): Promise<void> {
  const publishers = await startPublishers(ports)
  try {
    for (let round = 0; round < ROUNDS; round += 1) {
      if (round === ROUNDS / 2) await step()
      await publishers.publish(round)
    }
  } finally {
    await publishers.close()
  }
}

function count(protocol: ProtocolName): number {
  return ROUNDS * PER_ROUND[protocol]
}

async function compare(ports: Ports, expected: Expected): Promise<string> {
  let messages = 0
  for (const { protocol, type } of QUEUES) {
    const received = await receive(protocol, ports, `moved-${protocol}-${type}`, count(protocol))
    assertSame(protocol, received, expected)
    messages += received.length
  }
  return `${messages} messages in ${QUEUES.length} queues arrived in order and unchanged`
}

/** Properties are compared for the consumer's own protocol, because the brokers' conversions differ in details. */
function assertSame(protocol: ProtocolName, received: readonly Received[], expected: Expected): void {
  const comparable = (all: readonly Received[] = []): unknown =>
    all.map(({ id, seen }) => (id.startsWith(`${protocol}-`) ? { id, seen } : { id }))
  assert.deepEqual(comparable(received), comparable(expected.get(protocol)))
}
