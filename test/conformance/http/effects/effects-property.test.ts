// Draws the state of a vhost and an action, and compares the action's real effect with its dry run.
import { type Broker, startBroker } from '@warren/server'
import { connect } from 'amqplib'
import * as fc from 'fast-check'
import { connectAsync } from 'mqtt'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { dryRunClient } from './dry-run-client.ts'

const RUNS = 80
const TEST_MS = 300_000

let broker: Broker
let api: ReturnType<typeof dryRunClient>
let worlds = 0

beforeAll(async () => {
  broker = await startBroker({ http: true, nodes: 2, protocols: ['mqtt'] })
  api = dryRunClient(broker.nodes[1]) // The queues are on the other node.
})
afterAll(() => broker.stop())

const LIMIT = fc.integer({ min: 0, max: 12 })
const SOURCE = fc.constantFrom('a', 'b')
const QUEUE = fc.record({
  ready: fc.integer({ min: 0, max: 12 }),
  unacknowledged: fc.constantFrom(0, 0, 3),
  arguments: fc.constantFrom(
    {},
    { 'x-queue-type': 'quorum' },
    { 'x-dead-letter-exchange': 'dlx' },
    { 'x-dead-letter-exchange': 'mistyped' },
    { 'x-dead-letter-exchange': 'mistyped', 'x-queue-type': 'quorum' },
    { 'x-retain-dropped': 600_000 },
    { 'x-overflow': 'reject-publish' },
  ),
})
/**
 * The policy `cap` has the limit `cap`, and `big` overrides it. `isExclusive` adds a queue of the user's connection.
 * `forDevice` messages wait for an MQTT client that is offline.
 */
const STATE = fc.record({ a: QUEUE, b: QUEUE, cap: LIMIT, isExclusive: fc.boolean(), forDevice: fc.constantFrom(0, 4) })

const limited = (max, pattern = '^[ab]$') => ({
  pattern,
  priority: 20,
  'apply-to': 'queues',
  definition: { 'max-length': max },
})

/** `V` stands for the name of the vhost, which is also that of its user. A counted action affects no later message. */
const ACTION = fc.oneof(
  SOURCE.map((queue) => ({ request: ['DELETE', `/queues/V/${queue}/contents`], isCounted: true })),
  fc
    .tuple(SOURCE, fc.constantFrom('all', { first: 4 }), fc.constantFrom({ nowhere: true }, { queue: 'target' }))
    .map(([queue, select, to]) => ({
      request: ['POST', `/queues/V/${queue}/messages/move`, { select, to }],
      isCounted: true,
    })),
  SOURCE.map((queue) => ({ request: ['DELETE', `/queues/V/${queue}`] })),
  fc.tuple(SOURCE, LIMIT).map(([queue, max]) => ({
    request: ['POST', `/queues/V/${queue}/change`, { arguments: { 'x-max-length': max } }],
  })),
  fc.tuple(SOURCE, LIMIT).map(([queue, max]) => ({ request: ['PUT', '/policies/V/new', limited(max, `^${queue}$`)] })),
  LIMIT.map((max) => ({ request: ['PUT', '/operator-policies/V/new', limited(max)] })),
  fc.constantFrom(
    { request: ['DELETE', '/policies/V/big'] },
    { request: ['DELETE', '/vhosts/V'] },
    { request: ['DELETE', '/users/V'] },
    { request: ['DELETE', '/mqtt/sessions/V/device'] },
  ),
  fc.constantFrom(
    { request: ['DELETE', '/policies/V/cap'] },
    { request: ['DELETE', '/exchanges/V/dlx'] },
    { request: ['PUT', '/vhost-limits/V/max-queues', { value: 1 }] },
    { request: ['PUT', '/users/V', { password: 'other', tags: '' }] },
    { request: ['PUT', '/permissions/V/V', { configure: '.*', write: '.*', read: '^a' }] },
  ),
)

async function openWorld(state) {
  worlds += 1
  const vhost = `v${worlds}`
  const everything = { configure: '.*', write: '.*', read: '.*' }
  await api.must('PUT', `/vhosts/${vhost}`)
  await api.must('PUT', `/users/${vhost}`, { password: vhost, tags: '' })
  await api.must('PUT', `/permissions/${vhost}/${vhost}`, everything)
  await api.must('PUT', `/policies/${vhost}/big`, { ...limited(1000), priority: 10 })
  await api.must('PUT', `/policies/${vhost}/cap`, { ...limited(state.cap), priority: 0 })

  const open = async (user) => {
    const connection = await connect(`amqp://${user}:${user}@127.0.0.1:${broker.port}/${vhost}`)
    const channel = await connection.createConfirmChannel()
    const client = { connection, channel, isOpen: true }
    connection.on('error', () => undefined).on('close', () => Object.assign(client, { isOpen: false }))
    return client
  }
  const [own, guest] = [await open(vhost), await open('guest')]
  const publish = (queue, count, { channel } = guest) => {
    for (let at = 0; at < count; at += 1) channel.sendToQueue(queue, Buffer.from('m'), { persistent: true })
    return channel.waitForConfirms()
  }
  const { channel } = guest
  await channel.assertExchange('dlx', 'fanout')
  await channel.assertQueue('target', { maxLength: 5 })
  await channel.assertQueue('dead')
  await channel.bindQueue('dead', 'dlx', '')
  for (const name of ['a', 'b']) {
    const { ready, unacknowledged, arguments: table } = state[name]
    await channel.assertQueue(name, { arguments: table })
    await publish(name, ready + unacknowledged)
    for (let at = 0; at < unacknowledged; at += 1) await channel.get(name)
  }
  if (state.isExclusive) {
    await own.channel.assertQueue('private', { exclusive: true })
    await publish('private', 2, own)
  }
  const login = { username: `${vhost}:guest`, password: 'guest' }
  const device = await connectAsync(broker.urls.mqtt, {
    ...login,
    clientId: 'device',
    clean: false,
    reconnectPeriod: 0,
  })
  await device.subscribeAsync('news', { qos: 1 })
  await device.endAsync()
  await expect.poll(async () => (await api.must('GET', `/vhosts/${vhost}/connections`)).length, SETTLED).toBe(2)
  for (let at = 0; at < state.forDevice; at += 1) channel.publish('amq.topic', 'news', Buffer.from('m'))
  await channel.waitForConfirms()

  /** The number of messages in each queue. */
  const census = async () => {
    const { status, json } = await api.send('GET', `/queues/${vhost}`)
    return Object.fromEntries((status === 200 ? json : []).map(({ name, messages }) => [name, messages]))
  }
  const close = async () => {
    for (const { connection, isOpen } of [own, guest]) if (isOpen) await connection.close().catch(() => undefined)
    await api.send('DELETE', `/vhosts/${vhost}`)
    await api.send('DELETE', `/users/${vhost}`)
  }
  const requestOf = ({ request: [method, path, body] }) => [method, path.replaceAll('V', vhost), body]
  return { vhost, own, guest, publish, census, close, requestOf }
}

function sumOf(census, isWanted = (_name) => true): number {
  return Object.entries(census).reduce((sum, [name, count]) => sum + (isWanted(name) ? count : 0), 0)
}

/** The messages by their real fate. The target queues start empty. */
function fatesBetween(before, after) {
  const isSource = (name) => name === 'a' || name === 'b'
  return {
    lost: sumOf(before) - sumOf(after),
    dead_lettered: after.dead ?? 0,
    retained: sumOf(after, (name) => name.startsWith('amq.dropped.')),
    // The target's limit may have dropped some of the moved messages.
    moved: after.target > 0 ? sumOf(before, isSource) - sumOf(after, isSource) : 0,
  }
}

function certainTotals({ messages }) {
  const totals = { lost: 0, dead_lettered: 0, retained: 0, moved: 0 }
  for (const { fate, count, at_most: isLimit } of messages) totals[fate] += isLimit ? 0 : count
  return totals
}

function inWorld(check) {
  return async (state, ...others) => {
    const world = await openWorld(state)
    try {
      await check(world, ...others)
    } finally {
      await world.close()
    }
  }
}

const SETTLED = { timeout: 10_000, interval: 10 }
// Shrinking would repeat the waits of a failure for minutes.
const OPTIONS = { numRuns: RUNS, endOnFailure: true }

test("each action's real effect equals its dry run", { timeout: TEST_MS }, async () => {
  let harmful = 0
  const check = inWorld(async (world, action) => {
    const request = world.requestOf(action)
    const before = await world.census()

    const effects = await api.dryRun(...request)
    expect(await world.census()).toEqual(before)
    expect((await api.confirmed(effects, ...request)).status).toBeLessThan(300)

    await expect.poll(async () => fatesBetween(before, await world.census()), SETTLED).toEqual(certainTotals(effects))
    const deleted = effects.objects.filter(({ object, change }) => object.kind === 'queue' && change === 'deleted')
    const remaining = await world.census()
    expect(
      Object.keys(before)
        .filter((name) => !(name in remaining))
        .sort(),
    ).toEqual(deleted.map(({ object }) => object.name).sort())
    const closed = effects.connections.map(({ user }) => user)
    const expectedOpen = [!closed.includes(world.vhost), !closed.includes('guest')]
    await expect.poll(() => [world.own.isOpen, world.guest.isOpen], SETTLED).toEqual(expectedOpen)

    // The dry run's upper limits are reached once the unacknowledged messages are requeued.
    if (world.guest.isOpen) await world.guest.channel.close()
    await expect.poll(async () => fatesBetween(before, await world.census()), SETTLED).toEqual(effects.totals)
    harmful += Math.sign(effects.messages.length)
  })

  await fc.assert(fc.property(STATE, ACTION, check), OPTIONS)

  expect(harmful).toBeGreaterThan(RUNS / 4)
})

test('with concurrent publishers, an action never exceeds what was confirmed', { timeout: TEST_MS }, async () => {
  const statuses = new Set()
  const check = inWorld(async (world, action, { queue, late, racing }) => {
    const request = world.requestOf(action)
    const effects = await api.dryRun(...request)
    await world.publish(queue, late)
    const before = await world.census()

    // A racing publish may be nacked, or lose its connection.
    const race = world.publish(queue, racing).catch(() => undefined)
    const { status, json } = await api.confirmed(effects, ...request)
    await race
    statuses.add(status === 409 ? 'refused' : 'done')

    const expected = { ...before, [queue]: before[queue] + racing }
    if (status === 409 && !action.isCounted) {
      expect(json.effects.confirmation).not.toBe(effects.confirmation)
      await expect.poll(world.census, SETTLED).toEqual(expected)
      return
    }
    expect(status).toBeLessThan(300)
    const isRunning = async () => (await api.must('GET', '/jobs')).some(({ state }) => state === 'running')
    await expect.poll(isRunning, SETTLED).toBe(false)
    const after = await world.census()
    for (const name of ['a', 'b', 'private']) {
      const confirmed = effects.messages
        .filter(({ object }) => object.name === name)
        .reduce((sum, { count }) => sum + count, 0)
      // Only a counted action can stop at a position. For the others, a racing message is one that came later.
      const left = action.isCounted ? (expected[name] ?? 0) : (before[name] ?? 0)
      expect(left - (after[name] ?? 0)).toBeLessThanOrEqual(action.isCounted ? confirmed : 2 * confirmed)
    }
  })
  const load = fc.record({ queue: SOURCE, late: fc.constantFrom(0, 1, 5, 40), racing: fc.constantFrom(0, 20) })

  await fc.assert(fc.property(STATE, ACTION, load, check), OPTIONS)

  expect([...statuses].sort()).toEqual(['done', 'refused'])
})
