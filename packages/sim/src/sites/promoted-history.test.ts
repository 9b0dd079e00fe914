/** The definitions and stream offsets that only the lost site had, through a promotion and the site's return. */
import { fieldInteger, tableLookup } from '@warren/codec'
import { promoteSite } from '@warren/server/lifecycle'
import { expect, test } from 'vitest'
import { bodies, Scenario, TYPES, WAIT_MS } from '../../test-support/site-scenario.ts'
import { consumeMethod } from '../transactional/service-client.ts'

/** Longer than the Raft leader keeps a change that all members have, also after a merge. */
const SETTLED_MS = 90_000
const STEP = 10 ** 12

const addUser = (name) => ({ kind: 'addUser', name, passwordHash: 'leaked', tags: [] })

test.each([1, 3])('the revocations and definitions of %i lost nodes return with them (MERGE-4)', async (size) => {
  const scenario = await Scenario.withSites(size, size)
  const { cluster, east, west } = scenario
  const permissions = { user: 'app', vhost: '/' }
  for (const name of ['leaver', 'app']) await scenario.propose(east[0], addUser(name))
  await scenario.propose(east[0], { kind: 'setPermissions', ...permissions, configure: '', write: '', read: '.*' })
  await cluster.pass(1_000)

  await scenario.loseEast(async () => {
    await scenario.propose(east[0], { kind: 'deleteUser', name: 'leaver' })
    await scenario.propose(east[0], { kind: 'changePassword', name: 'app', passwordHash: 'fresh' })
    await scenario.propose(east[0], { kind: 'clearPermissions', ...permissions })
    await scenario.declare(east[0], 'new')
    await cluster.pass(25_000)
  })
  await scenario.propose(west[0], { kind: 'setUserTags', name: 'leaver', tags: ['administrator'] })
  await cluster.pass(25_000)
  await scenario.bringBack(east)

  const { metadata } = west[0]
  expect(metadata.user('leaver')).toBeUndefined()
  expect(metadata.user('app').passwordHash).toBe('fresh')
  expect(metadata.permission('app', '/')).toBeUndefined()
  expect(metadata.queue('/', 'new')).toBeDefined()
  await cluster.poll('the changes are discarded', SETTLED_MS, () => west[0].metadata.recentChanges.count === 0)
})

test('a vhost that only the old site deleted keeps its messages, but not its permissions (MERGE-5)', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west } = scenario
  const permission = west[0].metadata.permission('guest', '/')
  await scenario.loseEast(() => scenario.propose(east[0], { kind: 'deleteVhost', name: '/' }))
  await scenario.bringBack(east)
  expect(west[0].metadata.permission('guest', '/')).toBeUndefined()

  await scenario.propose(west[0], { kind: 'setPermissions', ...permission })
  expect(await scenario.consume(west[0], 'quorum')).toEqual(bodies('shared', 20))
})

test('the promoted site keeps its changes while an old node is slow to merge (LEARNER-6)', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west } = scenario
  await scenario.loseEast(() => scenario.propose(east[0], addUser('east')))
  await scenario.propose(west[0], addUser('west'))

  const { disk, process } = east[0]
  const readFile = disk.readFile.bind(disk)
  disk.readFile = async (name) => {
    const bytes = await readFile(name)
    if (name === 'lost-definitions' && bytes) await new Promise((resolve) => process.after(SETTLED_MS, resolve))
    return bytes
  }
  await scenario.bringBack(east)
  expect(west[0].metadata.user('east')).toBeDefined()
})

test('a site that has just switched over knows that it has every earlier message', async () => {
  const scenario = await Scenario.withSites(1)
  const { cluster, east, west } = scenario
  await scenario.propose(east[0], { kind: 'beginSwitchover' })
  await cluster.until('the roles have changed', WAIT_MS, () => east[0].service.current.sites.primary === 'west')
  west[0].crash()
  await cluster.pass(5_000)

  const time = { clock: east[0].process, timers: east[0].process }
  const dryRun = await scenario.await(promoteSite(east[0], { isForced: false, isDryRun: true }, time))
  expect(dryRun.value.report).toMatchObject({ isFormerPrimary: true, confirmedBeforeMs: undefined })
  await scenario.promote(east)
  for (const queue of Object.keys(TYPES)) expect(await scenario.consume(east[0], queue)).toEqual(bodies('shared', 20))
})

/** The offsets that a consumer with these arguments receives. */
async function offsetsRead(scenario, node, stream, table) {
  const send = (client) => {
    client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 1_000, global: false })
    client.send(1, consumeMethod(stream, table))
    node.process.after(200, () => client.send(1, { kind: 'basic.ack', deliveryTag: 0, multiple: true }))
  }
  let polls = 0
  const received = await scenario.session(node, send, () => polls++ > 25)
  const deliveries = received.filter(({ kind }) => kind === 'basic.deliver')
  return deliveries.map(({ headers }) => Number(fieldInteger(tableLookup(headers, 'x-stream-offset'))))
}

test('a consumer that resumes after the lost messages receives all new ones (OFFSETGAP-1)', async () => {
  const scenario = await Scenario.withSites(1, 2)
  const { cluster, east, west } = scenario
  await scenario.declare(east[0], 'empty', TYPES.stream)
  await cluster.pass(2_000)
  await scenario.loseEast(async () => {
    for (const stream of ['later', 'merged']) await scenario.declare(east[0], stream, TYPES.stream)
    for (const stream of ['empty', 'later', 'merged']) await scenario.publish(east[0], stream, bodies('lost', 5))
  })
  await scenario.declare(west[0], 'later', TYPES.stream)
  for (const stream of ['stream', 'empty', 'later']) await scenario.publish(west[0], stream, bodies('new', 2))

  const resumed = (node, stream, offset) => offsetsRead(scenario, node, stream, { 'x-stream-offset': offset })
  for (const node of west) expect(await resumed(node, 'stream', 25)).toEqual([STEP, STEP + 1])
  expect(await resumed(west[0], 'empty', 5), 'a stream of which the standby had nothing').toEqual([STEP, STEP + 1])
  expect(await resumed(west[0], 'later', 5), 'a stream that the standby never knew (OFFSETGAP-4)').toEqual([
    STEP,
    STEP + 1,
  ])

  await scenario.bringBack(east)
  await scenario.declare(west[0], 'fresh', TYPES.stream)
  for (const stream of ['merged', 'fresh']) await scenario.publish(west[0], stream, ['new'])
  expect(await resumed(west[0], 'merged', 5), 'a stream that has returned with the old site').toEqual([STEP])
  expect(await resumed(west[0], 'fresh', 0), 'a stream that no lost site can have had').toEqual([0])
  for (const node of west) node.crash()
  await scenario.promote(east)
  await scenario.publish(east[0], 'stream', ['newest'])
  expect(await resumed(east[0], 'stream', 19), 'after a second promotion').toEqual([19, STEP, STEP + 1, 2 * STEP])
})

test('a promotion skips the offsets of a restore whose messages the standby has not received (OFFSETGAP-3)', async () => {
  const scenario = await Scenario.withSites()
  const { cluster, east, west } = scenario
  await scenario.declare(east[0], 'single', { ...TYPES.stream, 'x-initial-cluster-size': 1 })
  await scenario.publish(east[0], 'single', ['first'])
  await cluster.pass(3_000)
  east[0].break()
  cluster.forget(east[0], () => {})
  const isRestored = ({ leader, state }) => leader !== east[0].id && state === 'running'
  await cluster.until('the stream is restored', WAIT_MS, () => isRestored(cluster.newestMetadata.queue('/', 'single')))
  cluster.cutSites()
  await cluster.pass(500)
  await scenario.publish(east[1], 'single', ['lost'])
  const [, lost] = await offsetsRead(scenario, east[1], 'single', { 'x-stream-offset': 0 })

  for (const node of east) node.crash()
  await scenario.promote(west)
  await scenario.publish(west[0], 'single', ['new'])
  expect(await offsetsRead(scenario, west[0], 'single', { 'x-stream-offset': lost + 1 })).toEqual([lost + STEP])
})

test('the skipped offsets count neither as messages, nor as lag, nor as missed (OFFSETGAP-2)', async () => {
  const scenario = await Scenario.withSites(1)
  const [node] = scenario.west
  const readAsGroup = () => offsetsRead(scenario, node, 'stream', { 'x-stream-group': 'g', 'x-stream-offset': 'first' })
  await scenario.loseEast()
  await readAsGroup()
  await scenario.publish(node, 'stream', bodies('new', 2))

  const { streams } = node.application.directory
  const stream = streams.get(node.metadata.queue('/', 'stream'))
  const ask = async (request) => (await scenario.await(new Promise(request))).value
  const groups = async () =>
    (await ask((done) => node.application.broker.streamGroups.request(stream, { kind: 'describe' }, done))).groups
  expect(await ask((done) => stream.statistics(done))).toMatchObject({ messagesReady: 22 })
  expect(await groups()).toMatchObject([{ lag: 2, missed: 0 }])

  expect(await readAsGroup()).toEqual([STEP, STEP + 1])
  expect(await groups()).toMatchObject([{ lag: 0, missed: 0 }])
})
