/** Three nodes, of which one is restored from a snapshot. `disk-run.ts` draws such histories at random. */
import { expect, test, vi } from 'vitest'
import { bodies, Scenario, TYPES } from '../../test-support/site-scenario.ts'

const QUEUES = ['mirrored', 'quorum', 'stream']
const [OLD, NEWER, LATER] = [bodies('old', 3), bodies('newer', 3), bodies('later', 3)]
const SLOW_DISK_MS = 100

/** Each queue has the messages `OLD`. The first node leads them. */
async function threeNodes() {
  const scenario = await Scenario.form(3, 0)
  const { cluster, east } = scenario
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  const policy = { name: 'ha', vhost: '/', pattern: 'mirrored', applyTo: 'queues', priority: 0, definition }
  await cluster.commit([{ kind: 'setPolicy', ...policy }])
  for (const queue of QUEUES) await scenario.declare(east[0], queue, TYPES[queue])
  await publish(scenario, east[0], OLD)
  for (const { id } of east) cluster.streams.damaged.add(id)
  return scenario
}

async function publish(scenario, node, texts, queues = QUEUES) {
  for (const queue of queues) await scenario.publish(node, queue, texts)
}

/** Consumes the messages of the two queues, and publishes `texts` to all three. */
async function replace(scenario, node, texts) {
  for (const queue of ['mirrored', 'quorum']) await scenario.consume(node, queue)
  await publish(scenario, node, texts)
}

async function stop(scenario, nodes) {
  for (const node of nodes) {
    node.stopApp(async () => {})
    await scenario.until('the node has stopped', () => node.service === undefined)
    node.crash()
  }
}

async function contents(scenario) {
  const found = {}
  for (const queue of QUEUES) found[queue] = await scenario.consume(scenario.servingNode, queue)
  return found
}

const REPLACED = { mirrored: NEWER, quorum: NEWER, stream: [...OLD, ...NEWER] }

test.each([0, 1, 2])(
  'only the logs show that node %i is restored after a power loss (COMPARE-1, LEAD-5)',
  async (at) => {
    const scenario = await threeNodes()
    const { east } = scenario
    const restore = east[at].snapshotDisk()
    await replace(scenario, east[0], NEWER)
    scenario.cutPower(east)
    restore()
    await scenario.start(east)

    expect(await contents(scenario)).toEqual(REPLACED)
  },
)

test('the node that stopped last gets the log of a learner (MAJORITY-1, MAJORITY-2, RESORT-13)', async () => {
  const scenario = await threeNodes()
  const [first, second, last] = scenario.east
  const restore = last.snapshotDisk()
  await stop(scenario, [first])
  await replace(scenario, second, NEWER)
  await stop(scenario, [second, last])
  restore()
  await scenario.start(scenario.east)

  expect(await contents(scenario)).toEqual(REPLACED)
})

test('a late node republishes exactly what the majority never had (MAJORITY-3, MAJORITY-4, PLAN-8)', async () => {
  const scenario = await threeNodes()
  const [early, late, restored] = scenario.east
  await stop(scenario, [early])
  await scenario.cluster.pass(3_000)
  const restore = restored.snapshotDisk()
  await publish(scenario, late, NEWER)
  await scenario.cluster.pass(2_000)
  scenario.cutPower([late, restored])
  restore()

  await scenario.start([early, restored])
  expect(await scenario.consume(early, 'quorum')).toEqual(OLD)
  await publish(scenario, early, LATER, ['quorum', 'stream'])
  await scenario.start([late])

  expect(await contents(scenario)).toEqual({
    mirrored: [...OLD, ...NEWER],
    quorum: [...LATER, ...NEWER],
    stream: [...OLD, ...LATER, ...NEWER],
  })
})

test('a restored node that has served alone adopts the history of the other two (MAJORITY-3)', async () => {
  const scenario = await threeNodes()
  const [first, second, last] = scenario.east
  await stop(scenario, scenario.east)
  const restore = last.snapshotDisk()
  await scenario.start(scenario.east)
  await replace(scenario, first, NEWER)
  await stop(scenario, scenario.east)
  restore()

  await scenario.start([last])
  await scenario.declare(last, 'alone')
  await publish(scenario, last, LATER, ['mirrored', 'alone'])
  await scenario.start([first, second])

  expect(await contents(scenario)).toEqual({ ...REPLACED, mirrored: [...NEWER, ...LATER] })
  await scenario.declare(first, 'alone') // The majority no longer remembers enough changes to merge the declaration.
  await scenario.cluster.pass(3_000)
  expect(await scenario.consume(first, 'alone')).toEqual(LATER)
})

test('the longest log continues without a sole voter, whose disk may still return (MAJORITY-5)', async () => {
  const scenario = await threeNodes()
  const [first, second, last] = scenario.east
  await stop(scenario, [first, second])
  await publish(scenario, last, NEWER, ['mirrored'])
  await stop(scenario, [last])

  second.start()
  await scenario.cluster.pass(3_000)
  expect(second.service.majority.awaitedVoter(), 'another disc node is absent').toBeUndefined()
  first.start()
  await scenario.cluster.pass(3_000)
  expect(first.service.majority.awaitedVoter(), 'its log still has three voters').toBeUndefined()
  second.service.majority.voterProbed(second.service.majority.awaitedVoter(), { kind: 'blank' })
  await scenario.start([first, second])
  expect(await scenario.consume(first, 'quorum')).toEqual(OLD)
  await scenario.start([last])

  expect(await contents(scenario)).toEqual({ mirrored: [...OLD, ...NEWER], quorum: [], stream: OLD })
})

test('the newest of three snapshots keeps a queue whose declaration is its last Raft entry (MAJORITY-3)', async () => {
  const scenario = await threeNodes()
  const [newest, ...older] = scenario.east
  const restores = older.map((node) => node.snapshotDisk())
  await scenario.declare(newest, 'single')
  await scenario.publish(newest, 'single', NEWER)
  await scenario.cluster.pass(500)
  for (const restore of [newest.snapshotDisk(), ...restores]) restore()
  await scenario.start(older)
  await scenario.start([newest])

  expect(await scenario.consume(newest, 'single')).toEqual(NEWER)
})

test('a node describes its log only once the log is synced (COMPARE-2)', async () => {
  const scenario = await threeNodes()
  const [asking, slow] = scenario.east
  const { messageLog } = slow.application
  slow.slowDisk(100)
  messageLog.appendNodeNote('test', 'unsynced')
  const { appendedSequence } = messageLog

  const answer = await scenario.await(
    new Promise((resolve) => asking.service.request(slow.id, 'log-positions', Buffer.from('[1]'), resolve)),
  )
  expect(answer.ok).toBe(true)
  expect(messageLog.durableSequence).toBeGreaterThanOrEqual(appendedSequence)
})

test("a synced note moves the logs into the leader's epoch (POSITION-3)", async () => {
  const scenario = await threeNodes()
  const [former, ...others] = scenario.east
  await stop(scenario, [former])
  await scenario.cluster.pass(1_000)
  const { uid, epoch, leader } = scenario.queue('mirrored')
  scenario.cluster.nodes.get(leader).application.directory.localQueue(uid).note('restore test', '1')
  await scenario.cluster.pass(1_000)

  expect(others.map(({ application }) => application.directory.logPosition(uid).epoch)).toEqual([epoch, epoch])
})

test('two histories give one uid to a stream of the same name, which keeps the messages of both (DIVERGED-6)', async () => {
  const scenario = await threeNodes()
  const [early, late, restored] = scenario.east
  await stop(scenario, [early])
  const restore = restored.snapshotDisk()
  const index = late.metadata.appliedIndex + 60
  async function declareAtIndex(node, texts) {
    await scenario.cluster.pass(2_000)
    const { service } = scenario.east.find((each) => each.service?.isLeader)
    for (let next = service.status().appliedIndex + 1; next < index; next += 1) service.markLog()
    await scenario.declare(node, 'twin', TYPES.stream)
    await scenario.publish(node, 'twin', texts)
    await scenario.cluster.pass(2_000)
    return node.metadata.queue('/', 'twin').uid
  }

  const uid = await declareAtIndex(late, NEWER)
  scenario.cutPower([late, restored])
  restore()
  await scenario.start([early, restored])
  expect(await declareAtIndex(early, LATER)).toBe(uid)
  await scenario.start([late])

  expect(await scenario.consume(late, 'twin')).toEqual([...LATER, ...NEWER])
})

test('a mirror that was once restored proves its settlements again without a change of leader (POSITION-7)', async () => {
  const scenario = await threeNodes()
  const [leader, other, mirror] = scenario.east
  const restoreMirror = mirror.snapshotDisk()
  await stop(scenario, [mirror])
  await scenario.start([mirror])
  await stop(scenario, [mirror])
  restoreMirror()
  await scenario.start([mirror])

  const restore = leader.snapshotDisk()
  await stop(scenario, [other])
  await replace(scenario, leader, NEWER)
  await stop(scenario, [mirror, leader])
  restore()
  await scenario.start(scenario.east)

  expect(await contents(scenario)).toEqual(REPLACED)
})

/** One node stops early. The other two lose power, and start again, the mirror from a snapshot. */
async function withRestoredMirror() {
  const scenario = await threeNodes()
  const [leader, outdated, restored] = scenario.east
  await stop(scenario, [outdated])
  const restore = restored.snapshotDisk()
  await replace(scenario, leader, NEWER)
  scenario.cutPower([leader, restored])
  restore()
  for (const node of [leader, restored]) node.start()
  return { scenario, leader, outdated, restored }
}

test('a restored mirror does not succeed a leader that fails before the mirror has caught up (COMPARE-3)', async () => {
  const { scenario, leader, outdated, restored } = await withRestoredMirror()
  await scenario.serving([leader, restored])
  scenario.cutPower([leader])
  await scenario.start([outdated])
  await scenario.start([leader])

  expect(await scenario.consume(leader, 'quorum')).toEqual(NEWER)
})

test('a restored stream replica does not succeed a leader that fails while it is catching up (LEAD-6)', async () => {
  const { scenario, leader, outdated, restored } = await withRestoredMirror()
  restored.disk.find('messages').extraDelayMs = SLOW_DISK_MS // The leader starts first.
  await scenario.serving([leader])
  let isCatchingUp = false
  restored.disk.find('streams').fault = (operation, file) => {
    isCatchingUp ||= operation === 'write' && file.endsWith('.segment')
  }
  await scenario.until('the replica catches up', () => isCatchingUp)
  scenario.cutPower([leader, restored])
  await scenario.start([outdated, restored])
  await scenario.start([leader])

  expect(await scenario.consume(leader, 'stream')).toEqual([...OLD, ...NEWER])
})

test('a start outlasts a proposal that times out (COMPARE-1)', async () => {
  const scenario = await threeNodes()
  const { east } = scenario
  const [restored] = east
  const restore = restored.snapshotDisk()
  await replace(scenario, restored, NEWER)
  scenario.cutPower(east)
  restore()

  const [, ...others] = east
  for (const node of others) node.disk.find('messages').extraDelayMs = SLOW_DISK_MS
  for (const node of east) node.start()
  await scenario.until('the node starts', () => restored.service !== undefined)
  const { service } = restored
  const propose = service.propose.bind(service)
  let failures = 0
  service.propose = (command, done) => {
    if (command.kind !== 'yieldReplica' || failures > 0) return propose(command, done)
    failures += 1
    done({ ok: false, error: { kind: 'unavailable', text: 'timeout' } })
  }
  await scenario.serving(east)

  expect(failures).toBe(1)
  expect(restored.service, 'the first start').toBe(service)
})

test('a node that has once adopted another history is not later taken for a restored one (MARKER-3)', async () => {
  const scenario = await threeNodes()
  const [early, late, restored] = scenario.east
  await stop(scenario, [early])
  await scenario.cluster.pass(3_000)
  const restore = restored.snapshotDisk()
  await publish(scenario, late, NEWER)
  await scenario.cluster.pass(2_000)
  scenario.cutPower([late, restored])
  restore()
  await scenario.start([early, restored])
  await scenario.start([late])

  await stop(scenario, [early])
  await replace(scenario, late, LATER)
  await scenario.cluster.pass(2_000)
  scenario.cutPower([late, restored])
  await scenario.start([early, late])

  expect(await scenario.consume(late, 'quorum')).toEqual(LATER)
})

test('a log from an epoch that the metadata has not reached is never ahead (COMPARE-1)', async () => {
  const scenario = await threeNodes()
  const [leader, outdated, other] = scenario.east
  await stop(scenario, [outdated])
  await replace(scenario, leader, NEWER)
  const { epoch } = scenario.queue('mirrored')
  scenario.cutPower([leader, other])

  // The outdated replica reports the epoch of a lost history, as if its start had not noticed it (POSITION-6).
  for (const node of [leader, outdated]) node.start()
  await scenario.until('the queues are open', () => outdated.application !== undefined)
  const { directory } = outdated.application
  const logPosition = directory.logPosition.bind(directory)
  const answers = vi
    .spyOn(directory, 'logPosition')
    .mockImplementation((uid) => ({ ...logPosition(uid), epoch: epoch + 1, lastIndex: 2 ** 40, newestIndex: 2 ** 40 }))
  await scenario.serving([leader])
  expect(answers).toHaveBeenCalled()
  answers.mockRestore()
  await scenario.start(scenario.east)

  expect(await scenario.consume(leader, 'mirrored')).toEqual(NEWER)
})

test('a restored node compares again if its majority has changed since the comparison (COMPARE-5)', async () => {
  const scenario = await threeNodes()
  const { east } = scenario
  const [restored, failing, late] = east
  const restore = restored.snapshotDisk()
  await replace(scenario, restored, NEWER)
  scenario.cutPower(east)
  restore()

  // The second node gives the restored one a majority, and fails before it has answered the question about its logs.
  const { disk } = failing
  disk.find('messages').extraDelayMs = 10 * SLOW_DISK_MS
  for (const node of [restored, failing]) node.start()
  await scenario.until('the node starts', () => restored.service !== undefined)
  const request = vi.spyOn(restored.service, 'request')
  await scenario.until('the node compares', () => request.mock.calls.some(([, name]) => name === 'log-positions'))
  failing.crash()
  disk.find('messages').extraDelayMs = 0
  await scenario.until('the failure is detected', () => !restored.service.reachable(failing.id))
  await scenario.cluster.pass(500)
  late.start()
  await scenario.serving([restored, late])
  await scenario.start(east)

  expect(await contents(scenario)).toEqual(REPLACED)
})

test.each(['restarts', 'reconnects'])(
  'a restored node asks again if its question has failed, and the other node %s (COMPARE-5)',
  async (event) => {
    const scenario = await threeNodes()
    const { east } = scenario
    const [restored, other] = east
    const restore = restored.snapshotDisk()
    await replace(scenario, restored, NEWER)
    scenario.cutPower(east)
    restore()

    other.disk.find('messages').extraDelayMs = 10 * SLOW_DISK_MS
    for (const node of [restored, other]) node.start()
    await scenario.until('the node starts', () => restored.service !== undefined)
    const request = vi.spyOn(restored.service, 'request')
    await scenario.until('the node compares', () => request.mock.calls.some(([, name]) => name === 'log-positions'))

    // The connection closes, and new ones time out. So the questions fail, although the node still counts as reachable.
    const { control, network } = scenario.cluster
    control.at(restored.peer).disconnect(other.id)
    network.cut(restored.id, other.id)
    other.disk.find('messages').extraDelayMs = 0
    await scenario.cluster.pass(2_000)
    expect(restored.service.reachable(other.id), 'the node counts as reachable').toBe(true)
    if (event === 'restarts') other.crash()
    network.heal(restored.id, other.id)
    if (event === 'restarts') other.start()
    await scenario.serving([restored, other])
    await scenario.start(east)

    expect(await contents(scenario)).toEqual(REPLACED)
  },
)
