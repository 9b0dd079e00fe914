// Runs `ctl migrate` with mistakes, from a file, to Warren and back. Each trial continues from the previous trial's
// state.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { freePort, until } from '@warren/testkit/nodes'
import { ofType } from './link-trials.ts'
import { MESSAGES, makeOldDefinitions, type OldQueue, SAFE, SHOP } from './old-definitions.ts'
import type { Pair, Trial } from './pair.ts'
import type { Facts, Side } from './side.ts'

const MOVE_MS = 60_000
/** These queues are declared on Warren after the migration. */
const NEW_QUEUES: readonly OldQueue[] = [
  { vhost: SHOP, name: 'new-mirrored', options: {} },
  { vhost: SHOP, name: 'new-quorum', options: ofType('quorum') },
  { vhost: SHOP, name: 'new-transient', options: { durable: false } },
  { vhost: SAFE, name: 'new-untyped', options: {} },
  { vhost: SAFE, name: 'new-classic', options: ofType('classic') },
]

export async function moveTrials(pair: Pair): Promise<readonly Trial[]> {
  const queues = await makeOldDefinitions(pair)
  return [
    ['mistakes are said before anything is changed', () => mistakes(pair)],
    ['the plan of an exported file', () => planFile(pair)],
    ['the move here', () => moveHere(pair, queues)],
    ['the move back', () => moveBack(pair, queues)],
  ]
}

async function mistakes({ warren, rabbitmq, warrenNode }: Pair): Promise<string> {
  await rabbitmq.ask('PUT', '/users/watcher', { password: 'w', tags: 'monitoring' })
  await rabbitmq.ask('PUT', '/users/rightless', { password: 'r', tags: 'administrator' })
  const closed = `127.0.0.1:${await freePort()}`
  const said: string[] = []
  const refuse = async (expected: RegExp, ...args: readonly string[]): Promise<void> => {
    const both = (): Promise<Facts[]> => Promise.all([warren, rabbitmq].map((side) => side.ask('GET', '/definitions')))
    const before = await both()
    const { exitCode, stdout, stderr } = await warrenNode.ctl('migrate', 'start', ...args)
    const line = `${stdout}${stderr}`.split('\n').find((one) => expected.test(one))
    assert(exitCode !== 0 && line !== undefined, `${exitCode}: ${stdout}${stderr}`)
    assert.deepEqual(await both(), before)
    said.push(`${exitCode}: ${line.trim()}`)
  }
  await refuse(/connection refused/, `http://guest:guest@${closed}`)
  await refuse(/invalid address/, rabbitmq.uri())
  await refuse(/password is wrong/, rabbitmq.api('guest:wrong'))
  await refuse(/tag administrator/, rabbitmq.api('watcher:w'))
  // With a login in the AMQP address, the migration creates no user of its own.
  await refuse(
    /may not read/,
    rabbitmq.api('rightless:r'),
    '--amqp',
    rabbitmq.uri().replace('guest:guest', 'rightless:r'),
  )
  await refuse(/AMQP: .*connection refused/, rabbitmq.api(), '--amqp', `amqp://${closed}`)
  await refuse(/AMQP: .*ACCESS_REFUSED/, rabbitmq.api(), '--amqp', rabbitmq.uri().replace(':guest@', ':wrong@'))
  await warren.ask('PUT', `/vhosts/${SHOP}`, {})
  await warren.ask('PUT', `/queues/${SHOP}/plain`, { durable: true, arguments: { 'x-max-length': 1 } })
  await refuse(/with different arguments/, rabbitmq.api())
  await warren.ask('DELETE', `/vhosts/${SHOP}`)
  for (const user of ['watcher', 'rightless']) await rabbitmq.ask('DELETE', `/users/${user}`)
  return `\n${said.join('\n')}`
}

async function planFile(pair: Pair): Promise<string> {
  const file = join(pair.rabbitmqNode.folder, 'definitions.json')
  pair.rabbitmqNode.ctl('export_definitions', file)
  const said = await migrate(pair, 'plan', file)
  assert.doesNotMatch(said, /operator policy.*skipped:/)
  return `\n${said}`
}

async function moveHere(pair: Pair, queues: readonly OldQueue[]): Promise<string> {
  const { warren, rabbitmq } = pair
  const counted = async (): Promise<boolean> =>
    (await rabbitmq.ask<Facts[]>('GET', `/queues/${SHOP}`)).every(({ messages }) => messages !== undefined)
  await until('RabbitMQ has counted', counted)
  const said = [await migrate(pair, 'plan', rabbitmq.api()), await migrate(pair, 'start', rabbitmq.api())]
  said.push(await finish(pair, warren, queues))
  for (const queue of queues) assert.deepEqual(await likeness(warren, queue), await likeness(rabbitmq, queue))
  assert.equal((await warren.ask('GET', `/exchanges/${SHOP}/inner`))['internal'], true)
  await warren.work(async (channel) => {
    await channel.prefetch(10, true)
    // Each message is requeued once, which must not trigger a delivery limit.
    for (const { name } of queues.filter(({ vhost }) => vhost === SHOP)) await channel.get(name)
  }, SHOP)
  return `\n${said.join('')}`
}

async function moveBack(pair: Pair, old: readonly OldQueue[]): Promise<string> {
  const { warren, rabbitmq } = pair
  await warren.ask('PUT', `/policies/${SHOP}/new`, { pattern: '^new-m', priority: 1, definition: { 'ha-mode': 'all' } })
  for (const { vhost, name, options } of NEW_QUEUES) {
    await warren.declare(name, options, vhost)
    await warren.fill(name, MESSAGES, { vhost })
  }
  await warren.work(async (channel) => {
    await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } })
    await channel.bindQueue('plain', 'later', '')
  }, SHOP)
  const queues = [...old, ...NEW_QUEUES]
  const said = [await migrate(pair, 'back', rabbitmq.api()), await migrate(pair, 'back')]
  said.push(await finish(pair, rabbitmq, queues))
  for (const queue of queues) {
    assert.equal(await rabbitmq.takeAll(queue.name, MESSAGES, { vhost: queue.vhost, timeoutMs: 10_000 }), 0)
    assert.equal((await likeness(rabbitmq, queue))['type'], (await likeness(warren, queue))['type'])
  }
  return `\n${said[0]}${said[2]}`
}

/** Finishes once all messages are on `goal`, and checks that neither broker has leftovers of the migration. */
async function finish(pair: Pair, goal: Side, queues: readonly OldQueue[]): Promise<string> {
  for (const { vhost, name } of queues)
    await until(`${name} is on ${goal.name}`, async () => (await goal.ready(name, vhost)) === MESSAGES)
  await until('nothing is left', async () => /Nothing is left/.test(await migrate(pair, 'status')), MOVE_MS)
  const said = `${await migrate(pair, 'verify')}${await migrate(pair, 'finish')}`
  for (const side of [pair.warren, pair.rabbitmq])
    assert.doesNotMatch(
      JSON.stringify(await side.ask('GET', '/definitions')),
      /migrate-|warren-migration-/,
      `${side.name}: ${said}`,
    )
  return said
}

async function likeness(side: Side, { vhost, name }: OldQueue): Promise<Facts> {
  const { type, policy, operator_policy } = await side.ask('GET', `/queues/${encodeURIComponent(vhost)}/${name}`)
  return { name, type, policy: policy || undefined, operatorPolicy: operator_policy || undefined }
}

export async function migrate({ warrenNode }: Pair, ...args: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await warrenNode.ctl('migrate', ...args)
  assert.equal(exitCode, 0, `ctl migrate ${args[0]}: ${stdout}${stderr}`)
  return `${stdout}${stderr}`
}
