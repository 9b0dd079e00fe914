/** A second failure while the replicas of a queue catch up after an outage. */
import { afterEach, expect, test, vi } from 'vitest'
import { bodies, Scenario, TYPES } from '../../test-support/site-scenario.ts'

const QUEUES = ['mirrored', 'quorum']
const [OLD, NEWER, LATER] = [bodies('old', 3), bodies('newer', 3), bodies('later', 3)]
const SLOW_DISK_MS = 100
const LATE_MS = 1_000

afterEach(() => vi.restoreAllMocks())

/** Each queue has the messages `texts`. The first node leads them. */
async function threeNodes(texts = OLD) {
  const scenario = await Scenario.form(3, 0)
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  const policy = { name: 'ha', vhost: '/', pattern: 'mirrored', applyTo: 'queues', priority: 0, definition }
  await scenario.cluster.commit([{ kind: 'setPolicy', ...policy }])
  for (const queue of QUEUES) await scenario.declare(scenario.east[0], queue, TYPES[queue])
  if (texts.length > 0) await publish(scenario, scenario.east[0], texts)
  return scenario
}

async function publish(scenario, node, texts) {
  for (const queue of QUEUES) await scenario.publish(node, queue, texts)
}

/** Publishes one message to each queue, and does not wait for its confirm. */
function send(scenario, node, text) {
  const content = { properties: { deliveryMode: 2 }, body: Buffer.from(text) }
  const publishAll = (client) => {
    for (const routingKey of QUEUES)
      client.send(1, { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false }, content)
  }
  let polls = 0
  return scenario.session(node, publishAll, () => polls++ > 0)
}

function delayMessageLog(nodes, delayMs) {
  for (const { disk } of nodes) disk.find('messages').extraDelayMs = delayMs
}

/** The nodes lose power while only the leader has stored the last message. */
async function cutPowerWithTail(scenario, leader, mirrors) {
  delayMessageLog(mirrors, 900)
  await send(scenario, leader, 'unconfirmed')
  scenario.cutPower([leader, ...mirrors])
}

/** Starts the nodes, of which the mirrors are slow to catch up. */
function startSlowly(leader, mirrors) {
  delayMessageLog(mirrors, SLOW_DISK_MS)
  for (const node of [leader, ...mirrors]) node.start()
}

/** Until the mocks are restored, no new replication session sends the mirrors the messages that they have missed. */
function withholdMissingMessages(scenario, leader, mirrors) {
  const prototype = Object.getPrototypeOf(leader.application.directory.localQueue(scenario.queue('quorum').uid).mirrors)
  const { compared } = prototype
  vi.spyOn(prototype, 'compared').mockImplementation(function (node, stored) {
    if (!mirrors.some(({ id }) => id === node)) compared.call(this, node, stored)
  })
}

async function confirmedIn(scenario, node, queue) {
  return (await scenario.consume(node, queue)).filter((body) => body !== 'unconfirmed')
}

test.each([undefined, 1, 2])(
  'a majority continues if the leader fails before its unconfirmed tail is copied, with node %s restored (COMPARE-4)',
  async (restoredAt) => {
    const scenario = await threeNodes()
    const [leader, ...mirrors] = scenario.east
    const restore = scenario.east[restoredAt]?.snapshotDisk()
    await scenario.consume(leader, 'quorum')
    await publish(scenario, leader, NEWER)
    withholdMissingMessages(scenario, leader, mirrors)
    await cutPowerWithTail(scenario, leader, mirrors)
    restore?.()
    startSlowly(leader, mirrors)
    await scenario.serving(scenario.east)
    expect(scenario.queue('quorum').quorum, 'no mirror has caught up').toEqual([leader.id])
    scenario.cutPower([leader])
    vi.restoreAllMocks()
    await scenario.cluster.pass(15_000)

    expect(scenario.queue('quorum').state).toBe('running')
    await scenario.publish(mirrors[0], 'quorum', LATER)
    expect(await confirmedIn(scenario, mirrors[0], 'quorum')).toEqual([...NEWER, ...LATER])
  },
)

test.each([
  ['with messages', OLD],
  ['without any log entry', []],
])('a majority %s continues if the newest replica fails before its announcement (COMPARE-4)', async (_, texts) => {
  const scenario = await threeNodes(texts)
  const [leader, ...mirrors] = scenario.east
  await cutPowerWithTail(scenario, leader, mirrors)
  startSlowly(leader, mirrors)
  await scenario.until('the node starts', () => leader.service !== undefined)
  leader.service.announce = () => {}
  await scenario.serving(mirrors)
  await scenario.cluster.pass(3_000)
  expect(scenario.queue('quorum').quorum, 'while the node is reachable').toEqual([leader.id])
  scenario.cutPower([leader])
  await scenario.cluster.pass(15_000)

  expect(scenario.queue('quorum').state).toBe('running')
  await scenario.publish(mirrors[0], 'quorum', LATER)
  expect(await confirmedIn(scenario, mirrors[0], 'quorum')).toEqual([...texts, ...LATER])
})

test('a single mirror that was behind waits for the leader, until an operator removes that node (YIELD-3)', async () => {
  const scenario = await threeNodes()
  const [leader, mirror, outdated] = scenario.east
  outdated.crash()
  await publish(scenario, leader, NEWER)
  await cutPowerWithTail(scenario, leader, [mirror])
  startSlowly(leader, [mirror])
  await scenario.serving([leader, mirror])
  scenario.cutPower([leader])
  await scenario.start([outdated])
  expect(scenario.queue('quorum').state).toBe('down')
  const logPosition = vi.spyOn(mirror.application.directory, 'logPosition')
  await scenario.cluster.pass(2_000)
  expect(logPosition, 'the wait does no work for each queue').not.toHaveBeenCalled()

  await scenario.forget(leader)
  await scenario.cluster.pass(5_000)
  expect(await confirmedIn(scenario, mirror, 'quorum')).toEqual([...OLD, ...NEWER])
})

/** Starts a mirror that has missed messages. It receives the message `streamed`, but not the missed ones until the mocks are restored. */
async function startWithHole(scenario, leader, mirror) {
  withholdMissingMessages(scenario, leader, [mirror])
  await scenario.start([mirror])
  await publish(scenario, leader, ['streamed'])
  await scenario.cluster.pass(500)
  for (const queue of QUEUES) expect(scenario.queue(queue).syncSet, queue).not.toContain(mirror.id)
}

test('a disk that is restored to the middle of a synchronisation yields to a complete log (POSITION-8)', async () => {
  const scenario = await threeNodes()
  const [leader, other, mirror] = scenario.east
  for (const { service } of [leader, other]) service.markLog = () => true // Only the logs show the restore.
  mirror.crash()
  await publish(scenario, leader, NEWER)
  await startWithHole(scenario, leader, mirror)
  const restore = mirror.snapshotDisk()
  vi.restoreAllMocks()
  for (const queue of QUEUES)
    leader.application.directory.localQueue(scenario.queue(queue).uid).mirrors.closed(mirror.id)
  await scenario.until('the mirror is in sync', () => QUEUES.every((name) => scenario.queue(name).syncSet.length === 3))
  scenario.cutPower(scenario.east)
  restore()
  for (const node of [mirror, other]) node.start()
  await scenario.until('the node starts', () => other.service !== undefined)
  const announce = other.service.announce.bind(other.service)
  other.service.announce = (done) => other.process.after(LATE_MS, () => announce(done)) // The restored node is first.
  await scenario.serving([mirror, other])
  await scenario.cluster.pass(8_000)

  expect(await scenario.consume(other, 'quorum')).toEqual([...OLD, ...NEWER, 'streamed'])
})

test('a restored leader yields to a mirror that was being synchronised (POSITION-8)', async () => {
  const scenario = await threeNodes()
  const [leader, absent, mirror] = scenario.east
  for (const { service } of scenario.east) service.markLog = () => true // Only the logs show the restore.
  const restore = leader.snapshotDisk()
  await publish(scenario, leader, NEWER)
  mirror.crash()
  await publish(scenario, leader, ['missed'])
  await startWithHole(scenario, leader, mirror)
  scenario.cutPower([leader, absent, mirror])
  vi.restoreAllMocks()
  restore()
  await scenario.start([leader, mirror])

  expect(await scenario.consume(mirror, 'quorum')).toEqual([...OLD, ...NEWER, 'streamed'])
})

test('a restored leader fetches the later messages of a mirror that was being synchronised (MARKER-1)', async () => {
  const scenario = await threeNodes()
  const [leader, absent, mirror] = scenario.east
  mirror.crash()
  await publish(scenario, leader, ['missed'])
  const restore = leader.snapshotDisk()
  await startWithHole(scenario, leader, mirror)
  absent.crash()
  await scenario.cluster.pass(8_000)
  await scenario.publish(leader, 'mirrored', LATER)
  await scenario.cluster.pass(2_000)
  expect(scenario.queue('mirrored').syncSet, 'the mirror still has its hole').toEqual([leader.id])
  scenario.cutPower([leader, mirror])
  vi.restoreAllMocks()
  restore()
  await scenario.start([leader, mirror])
  await scenario.start([absent])

  expect(await scenario.consume(mirror, 'mirrored')).toEqual([...OLD, 'missed', 'streamed', ...LATER])
})

test('a restored mirror does not succeed a leader that fails before their logs are compared (MARKER-1)', async () => {
  const scenario = await threeNodes()
  const [leader, outdated, restored] = scenario.east
  outdated.crash()
  await scenario.cluster.pass(2_000)
  const restore = restored.snapshotDisk()
  await publish(scenario, leader, NEWER)
  await scenario.cluster.pass(2_000)
  const { appliedIndex } = leader.service.status()
  scenario.cutPower([leader, restored])
  restore()
  startSlowly(restored, [leader])
  await scenario.until('the Raft log has arrived', () => restored.service?.status().appliedIndex > appliedIndex)
  scenario.cutPower([leader])
  await scenario.start([outdated])
  await scenario.start([leader])

  expect(await scenario.consume(leader, 'quorum')).toEqual([...OLD, ...NEWER])
})
