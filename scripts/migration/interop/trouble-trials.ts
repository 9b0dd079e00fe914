// Tests Warren's shovel while either broker crashes, rejects messages or blocks publishers.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '@warren/testkit/nodes'
import { ofType, type Way, withShovel } from './link-trials.ts'
import type { Pair, Trial } from './pair.ts'
import type { Facts, Side } from './side.ts'

const MESSAGES = 30_000
const LARGE = { count: 4_000, bodyBytes: 65_536 }
/** This is long enough for a message that is always requeued to exceed RabbitMQ 4's delivery limit. */
const TROUBLE_MS = 6_000
const RECOVERY_MS = 120_000
const FEW = 50

export function* troubleTrials(pair: Pair): Iterable<Trial> {
  const { warren: runner, rabbitmq } = pair
  const inward = (name: string): Way => ({ runner, from: rabbitmq, to: runner, name })
  yield ['from a quorum queue to a full queue', () => refused(inward('refused'))]
  yield ['from a quorum queue to an exchange that is not there yet', () => misdirected(inward('misdirected'))]
  yield ['from a quorum queue to a broker that closes the channel', () => closedOver(inward('closed-over'))]
  yield ['to a RabbitMQ that blocks its publishers', () => blocked(pair)]
  for (const [from, to] of [[runner, rabbitmq] as const, [rabbitmq, runner] as const])
    for (const victim of [from, to]) {
      const way = { runner, from, to, name: `killed-${victim.name}-from-${from.name}` }
      yield [`${from.name} to ${to.name}, ${victim.name} killed in the middle`, () => killed(way, victim)]
    }
}

async function refused(way: Way): Promise<string> {
  const { from, to, name } = way
  await from.declare(name, ofType('quorum'))
  await to.declare(name, ofType('classic', { 'x-max-length': 10, 'x-overflow': 'reject-publish' }))
  await from.fill(name, FEW)
  return withShovel(way, {}, async () => {
    await sleep(TROUBLE_MS)
    return `${FEW} came, ${await to.takeAll(name, FEW, { timeoutMs: 10_000 })} twice`
  })
}

async function misdirected(way: Way): Promise<string> {
  const { from, to, name } = way
  await from.declare(name, ofType('quorum'))
  await from.fill(name, FEW)
  await to.declare(name)
  return withShovel(way, { 'dest-queue': undefined, 'dest-exchange': name, 'reconnect-delay': 0.1 }, async () => {
    await sleep(TROUBLE_MS)
    await to.work(async (channel) => {
      // The route must exist from the shovel's first message on.
      await channel.bindQueue(name, 'amq.fanout', '')
      await channel.assertExchange(name, 'fanout', { alternateExchange: 'amq.fanout' })
    })
    return `${FEW} came, ${await to.takeAll(name, FEW, { timeoutMs: 10_000 })} twice`
  })
}

/** The destination closes the channel over one message's `user_id` until the user is an impersonator. */
async function closedOver(way: Way): Promise<string> {
  const { from, to, name } = way
  await from.declare(name, ofType('quorum'))
  await from.work(async (channel) => {
    channel.sendToQueue(name, Buffer.from(String(FEW)), { userId: 'guest' })
    await channel.waitForConfirms()
  })
  await from.fill(name, FEW)
  await to.declare(name)
  await to.ask('PUT', `/users/${name}`, { password: 'p', tags: '' })
  await to.ask('PUT', `/permissions/%2F/${name}`, { configure: '.*', write: '.*', read: '.*' })
  const more = { 'dest-uri': to.uri().replace('guest:guest', `${name}:p`), 'reconnect-delay': 0.1 }
  return withShovel(way, more, async () => {
    await sleep(TROUBLE_MS)
    await to.ask('PUT', `/users/${name}`, { password: 'p', tags: 'impersonator' })
    const twice = await to.takeAll(name, FEW + 1, { timeoutMs: 10_000 })
    await from.fill(name, LARGE.count)
    return `${FEW + 1} came, ${twice} twice; then ${LARGE.count}, ${await to.takeAll(name, LARGE.count)} twice`
  })
}

/** The shovel has no prefetch count and reads from RabbitMQ itself, so only the shovel can use Warren's memory. */
async function blocked({ warren, rabbitmq, warrenNode, rabbitmqNode }: Pair): Promise<string> {
  const way = { runner: warren, from: rabbitmq, to: rabbitmq, name: 'blocked' }
  const residentMebibytes = (): number =>
    Math.round(Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${warrenNode.processId}/status`, 'utf8'))?.[1]) / 1024)
  for (const queue of ['blocked', 'unblocked']) await rabbitmq.declare(queue)
  await rabbitmq.fill('blocked', LARGE.count, LARGE)
  rabbitmqNode.ctl('set_disk_free_limit', '100000GB')
  const before = residentMebibytes()
  return withShovel(way, { 'dest-queue': 'unblocked', 'src-prefetch-count': 0 }, async () => {
    await sleep(TROUBLE_MS)
    const [grown, [status]] = [residentMebibytes() - before, await warren.ask<readonly Facts[]>('GET', '/shovels')]
    rabbitmqNode.ctl('set_disk_free_limit', '50MB')
    const waiting = (LARGE.count * LARGE.bodyBytes) / 1024 ** 2
    assert.equal(status?.['blocked_status'], 'blocked')
    assert(grown < waiting / 8, `Warren has grown by ${grown} MiB`)
    const twice = await rabbitmq.takeAll('unblocked', LARGE.count)
    return `Warren grew by ${grown} MiB while ${waiting} MiB waited; then ${LARGE.count} came, ${twice} twice`
  })
}

async function killed(way: Way, victim: Side): Promise<string> {
  const { from, to, name } = way
  for (const side of [from, to]) await side.declare(name, ofType('quorum'))
  await from.fill(name, MESSAGES, { bodyBytes: 1024 })
  return withShovel(way, { 'src-prefetch-count': 200 }, async () => {
    let arrived = 0
    await until('some have come', async () => {
      arrived = await to.ready(name)
      return arrived > MESSAGES / 10
    })
    assert(arrived < MESSAGES / 2, 'most are yet to come')
    await victim.crash()
    await until('the queue serves, and more have come', async () => (await to.ready(name)) > arrived, RECOVERY_MS)
    return `killed after ${arrived}; ${MESSAGES} came, ${await to.takeAll(name, MESSAGES)} twice`
  })
}
