/** The invariants of `StreamLeader`, through failovers, catching up, damage and lost histories. */

import { readLostHistory, rememberHistory } from '@warren/salvage'
import { expect, onTestFinished, test, vi } from 'vitest'
import { forgetHistory, writeHistory } from '../../salvage/src/history/lost-history.ts'
import { StreamCluster } from '../test-support/stream-cluster.ts'
import { ReplicaFeed } from './leader/replica-feed.ts'
import { StreamLeader } from './leader/stream-leader.ts'
import { DivergedStreams } from './salvage/diverged-streams.ts'

test('a confirm and every reader wait for the sync of each replica in the sync set (STREAM-2, STREAM-3)', async () => {
  const cluster = await StreamCluster.open('abc')
  await cluster.publish('a', 'x')
  const readers = [...'abc'].map((node) => cluster.tail(node))
  for (const [slow, before, text] of [
    ['a', '0:x', 'y'],
    ['c', '0:x 1:y', 'z'],
  ]) {
    const disk = await cluster.logDisk(slow)
    disk.hold()
    await cluster.publish('b', text)
    expect([cluster.tracker.state.at(-1), ...readers.map((reader) => reader.text)]).toEqual([
      'w',
      before,
      before,
      before,
    ])
    disk.proceed()
    await cluster.queues.quiet()
  }
  expect([cluster.tracker.state, readers[2].text]).toEqual(['aaa', '0:x 1:y 2:z'])
})

test('a slow minority leaves the sync set, and returns once it has caught up', async () => {
  const cluster = await StreamCluster.open('abc')
  cluster.hold('a', 'c')
  await cluster.publish('a', 'x')
  await cluster.seconds(2)
  expect([cluster.tracker.state, cluster.syncSet('a')]).toEqual(['a', 'ab'])
  await cluster.release('a', 'c')
  await cluster.seconds(1)
  expect([cluster.syncSet('a'), await cluster.read('c')]).toEqual(['abc', '0:x'])
})

test('a confirm waits for a replica that has joined the sync set before the leader knows it (STREAM-2)', async () => {
  const cluster = await StreamCluster.open('abc')
  cluster.hold('a', 'c')
  await cluster.publish('a', 'x')
  await cluster.seconds(2)
  cluster.queues.node('a').metadata.isLagging = true
  await cluster.release('a', 'c')
  await cluster.seconds(1)
  cluster.hold('a', 'c')
  await cluster.publish('a', 'y')
  expect([cluster.syncSet('a'), cluster.syncSet('c'), cluster.tracker.state]).toEqual(['ab', 'abc', 'aw'])
  await cluster.release('a', 'c')
  expect(cluster.tracker.state).toBe('aa')
})

test('a replica that has lost its log leaves the sync set at the next tick, before it is overdue', async () => {
  const cluster = await StreamCluster.open('abc')
  await cluster.publish('a', 'x')
  const { directory, streams } = cluster.queues.node('c')
  for (const node of 'ab') cluster.queues.network.break(node, 'c')
  directory.close()
  await streams.store.close()
  const acknowledge = vi.spyOn(ReplicaFeed.prototype, 'acknowledge').mockReturnValue() // The new copy is slow.
  onTestFinished(() => acknowledge.mockRestore())
  const { disk, dataDisk } = cluster.queues.node('c')
  cluster.queues.damaged.add('c')
  await dataDisk.removeDirectory('streams')
  await cluster.queues.boot('c', disk, 2) // Its announcement alone would take it out of the sync set.
  cluster.queues.network.connect('a', 'c')
  await cluster.queues.quiet()
  expect(cluster.syncSet('b')).toBe('abc')
  cluster.queues.node('a').metadata.isLagging = true // The leader would add the replica again at once.
  await cluster.seconds(1)
  expect(cluster.syncSet('b')).toBe('ab')
})

test('an acknowledgement of an earlier replication session confirms nothing', async () => {
  const cluster = await StreamCluster.open('ab')
  const receive = vi.spyOn(StreamLeader.prototype, 'receive')
  onTestFinished(() => receive.mockRestore())
  await cluster.publish('a', 'x')
  const [leader, [, earlier]] = [receive.mock.contexts.at(-1), receive.mock.lastCall]
  cluster.queues.network.break('a', 'b')
  cluster.queues.network.connect('a', 'b')
  await cluster.queues.quiet()
  cluster.hold('a', 'b')
  await cluster.publish('a', 'y')
  leader.receive('b', { ...earlier, syncedIndex: leader.log.endIndex })
  await cluster.queues.quiet()
  expect([earlier.kind, cluster.tracker.state]).toEqual(['ack', 'aw'])
})

test('without a majority nothing is confirmed or read, and publishes are refused after a while (PRODUCER-2)', async () => {
  const cluster = await StreamCluster.open('abc')
  await cluster.publish('a', 'x')
  await cluster.crash('b')
  await cluster.crash('c')
  await cluster.publish('a', 'y')
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['aw', '0:x'])
  await cluster.seconds(16)
  await cluster.publish('a', 'refused')
  expect(cluster.tracker.state).toBe('ann')
  await cluster.restart('c')
  await cluster.publish('a', 'z')
  expect([cluster.tracker.state, await cluster.read('c')]).toEqual(['anna', '0:x 1:y 2:z'])
})

test.each([
  ['no replica', ['b', 'c']],
  ['only the successor', ['c']],
  ['only the other replica', ['b']],
])('a failover stores a publish once if %s has it (STREAM-1, STREAM-4, STREAM-5)', async (_, lacking) => {
  const cluster = await StreamCluster.open('abcd', { 'x-initial-cluster-size': 3 })
  const readers = [...'bcd'].map((node) => cluster.tail(node))
  await cluster.publish('d', 'x')
  for (const node of lacking) cluster.hold('a', node)
  await cluster.publish('d', 'y')
  await cluster.publish('d', 'z')
  cluster.queues.publish('a', [cluster.stream('a')], 'unconfirmed')
  for (const node of 'bc') cluster.hold('a', node)
  await cluster.queues.quiet()
  await cluster.crash('a')
  await cluster.publish('c', 'after')
  const all = '0:x 1:y 2:z 3:after'
  expect([cluster.tracker.state, ...readers.map((reader) => reader.text)]).toEqual(['aaaa', all, all, all])
  await cluster.restart('a')
  expect([cluster.syncSet('a'), await cluster.read('a')]).toEqual(['abc', all])
})

test("a leader's own unconfirmed publishes follow a planned transfer", async () => {
  const cluster = await StreamCluster.open('abc')
  cluster.hold('c', 'a')
  await cluster.publish('a', 'x')
  await cluster.commit({ kind: 'transferLeader', uid: cluster.uid, to: 'b' })
  await cluster.publish('a', 'y')
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['aa', '0:x 1:y'])
})

test('large batches are intact when their buffers are reused, and when they are resent', async () => {
  const cluster = await StreamCluster.open('abc')
  const texts = [...'klmnopqrstuv'].map((letter) => letter.repeat(100_000))
  await cluster.publish('a', ...texts.slice(0, 4))
  cluster.hold('a', 'b')
  await cluster.publish('a', ...texts.slice(4, 8))
  await cluster.publish('a', ...texts.slice(8))
  await cluster.commit({ kind: 'transferLeader', uid: cluster.uid, to: 'b' })
  await cluster.release('a', 'b')
  expect(cluster.tracker.state).toBe('a'.repeat(12))
  expect((await cluster.read('c')) === texts.map((text, offset) => `${offset}:${text}`).join(' ')).toBe(true)
})

test('a broken lane neither loses nor repeats a publish', async () => {
  const cluster = await StreamCluster.open('ab', { 'x-initial-cluster-size': 1 })
  cluster.hold('a', 'b')
  await cluster.publish('b', 'x')
  cluster.queues.network.break('a', 'b')
  await cluster.publish('b', 'y')
  cluster.queues.network.connect('a', 'b')
  await cluster.queues.quiet()
  expect([cluster.tracker.state, await cluster.read('b')]).toEqual(['aa', '0:x 1:y'])
})

test('the confirm of a batch from before a restart does not confirm a batch from after it', async () => {
  const cluster = await StreamCluster.open('ab', { 'x-initial-cluster-size': 1 })
  await cluster.publish('a', 'x')
  const disk = await cluster.logDisk('a')
  disk.hold()
  cluster.queues.publish('b', [cluster.stream('b')], 'before')
  await cluster.queues.quiet()
  await cluster.crash('b')
  await cluster.restart('b')
  cluster.hold('b', 'a')
  await cluster.publish('b', 'after')
  disk.proceed()
  await cluster.queues.quiet()
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['aw', '0:x 1:before'])
})

test('messages, sequences and offsets survive the restart of all nodes', async () => {
  const cluster = await StreamCluster.open('abc')
  cluster.append('b', 'p', [[7, 'x']])
  await cluster.ask((done) => cluster.stream('b').track([{ kind: 'offset', name: 'g', value: 0n }], done))
  for (const node of 'abc') await cluster.crash(node)
  for (const node of 'ba') await cluster.restart(node)
  cluster.append('b', 'p', [[7, 'again']])
  const tracking = await cluster.ask((done) => cluster.stream('a').tracking(done))
  expect(tracking).toMatchObject({ sequences: new Map([['p', 7n]]), offsets: new Map([['g', 0n]]) })
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['aa', '0:x'])
})

test('a stream that has lost its majority for good continues once those nodes are forgotten', async () => {
  const cluster = await StreamCluster.open('abc')
  await cluster.publish('c', 'x')
  for (const node of 'ab') await cluster.crash(node)
  await cluster.publish('c', 'y')
  expect(cluster.tracker.state).toBe('aw')
  for (const id of 'ab') await cluster.commit({ kind: 'removeMember', id })
  expect([cluster.tracker.state, await cluster.read('c')]).toEqual(['aa', '0:x 1:y'])
})

test('a new replica starts at the retention of the leader, through a narrow lane, and a removed one is deleted', async () => {
  const small = { 'x-stream-max-segment-size-bytes': 512, 'x-max-length-bytes': 2000 }
  const cluster = await StreamCluster.open('ab', { 'x-initial-cluster-size': 1, ...small })
  await cluster.ask((done) => cluster.stream('a').track([{ kind: 'offset', name: 'g', value: 0n }], done))
  for (let i = 0; i < 30; i += 1) await cluster.publish('a', `m${i}`)
  await cluster.seconds(1)
  const retained = await cluster.read('a')
  expect(retained).toMatch(/^[1-9].* 29:m29$/)
  cluster.queues.network.windowBytes = 100
  await cluster.commit({ kind: 'addReplica', uid: cluster.uid, node: 'b' })
  await cluster.seconds(1)
  await cluster.commit({ kind: 'removeReplica', uid: cluster.uid, node: 'a' })
  await cluster.seconds(2)
  expect([cluster.syncSet('b'), await cluster.read('b')]).toEqual(['b', retained])
  expect(await cluster.ask((done) => cluster.stream('a').tracked('offset', 'g', done))).toBe(0n)
  expect(await (await cluster.streamsDisk('a')).listDirectories()).toEqual([])
})

test.each(['abc', 'ab'])(
  'a chunk that is damaged before any replica has it is stored again by another leader, among %s (STREAM-7)',
  async (running) => {
    const cluster = await StreamCluster.open('abc')
    await cluster.publish('a', 'x')
    if (!running.includes('c')) await cluster.crash('c')
    for (const node of running.slice(1)) cluster.queues.network.break('a', node)
    for (const text of ['y-damaged', 'z']) await cluster.publish('a', text)
    await cluster.flipByte('a', 'y-damaged')
    for (const node of running.slice(1)) cluster.queues.network.connect('a', node)
    await cluster.seconds(4)
    expect([cluster.tracker.state, cluster.syncSet('a')]).toEqual(['aaa', running])
    for (const node of running) expect(await cluster.read(node)).toBe('0:x 1:y-damaged 2:z')
  },
)

/** Stops all nodes, flips a byte of the message `y` on some, and starts the nodes in `running`. */
async function damaged(nodes: string, running: string): Promise<StreamCluster> {
  const cluster = await StreamCluster.open('abc', { 'x-stream-max-segment-size-bytes': 512 })
  for (const text of ['x', 'y-damaged', ...'klmnop']) await cluster.publish('a', text)
  for (const node of 'cba') await cluster.crash(node)
  for (const node of nodes) await cluster.flipByte(node, 'y-damaged')
  for (const node of running) await cluster.restart(node)
  return cluster
}

const REST = '2:k 3:l 4:m 5:n 6:o 7:p'

test('a reader waits at a damaged chunk until a replica that has it is back', async () => {
  const cluster = await damaged('ab', 'ab')
  const reader = cluster.tail('a')
  await cluster.seconds(3)
  expect(reader.text).toBe('0:x')
  await cluster.restart('c')
  await cluster.seconds(3)
  expect(reader.text).toBe(`0:x 1:y-damaged ${REST}`)
  expect(cluster.queues.node('a').directory.streams.damage()).toEqual([])
})

test('the repair of one range does not make readers skip a range that overlaps it', async () => {
  const cluster = await StreamCluster.open('ab')
  for (const text of ['x', 'y-first', 'z-second']) await cluster.publish('a', text)
  await cluster.crash('b')
  const readers = []
  for (const text of ['z-second', 'y-first']) {
    await cluster.flipByte('a', text)
    readers.push(cluster.tail('a'))
    await cluster.queues.quiet()
  }
  await cluster.restart('b')
  await cluster.seconds(5)
  for (const reader of readers) expect(reader.text).toBe('0:x 1:y-first 2:z-second')
})

test('a damaged piece of a compacted chunk is repaired from a replica that has the whole chunk', async () => {
  const cluster = await StreamCluster.open('ab', { 'x-stream-compaction-key': 'id' })
  for (const id of ['x-damaged', 'y', 'y']) {
    const headers = [{ name: 'id', value: { type: 'longstr', value: id } }]
    cluster.queues.publish('a', [cluster.stream('a')], id, { properties: { headers } })
  }
  await cluster.queues.quiet()
  await cluster.ask((done) => cluster.stream('a').compact(done))
  await cluster.flipByte('a', 'x-damaged')
  expect(await cluster.read('a')).toMatch(/^0:x-damaged (1:y )?2:y$/)
})

test('a chunk that is damaged on every replica is reported with its offsets and skipped', async () => {
  const cluster = await damaged('abc', 'abc')
  expect(await cluster.read('b')).toBe(`0:x ${REST}`)
  const [{ record, ranges }] = cluster.queues.node('b').directory.streams.damage()
  expect([record.name, ranges]).toMatchObject(['s', [{ firstOffset: 1, endOffset: 2 }]])
})

test('damage that hides an epoch from the leader removes no intact copy (STREAM-8)', async () => {
  const cluster = await StreamCluster.open('abc')
  await cluster.publish('a', 'x-damaged')
  await cluster.seconds(1)
  for (const node of 'cba') await cluster.crash(node)
  await cluster.flipByte('a', 'x-damaged')
  for (const node of 'abc') await cluster.restart(node)
  await cluster.seconds(5)
  await cluster.publish('a', 'y')
  for (const node of 'abc') expect(await cluster.read(node)).toBe('0:x-damaged 1:y')
})

/** Stops all nodes and destroys the state files of the leader's log, so that it cannot be opened. */
async function corrupted(names: string): Promise<{ cluster: StreamCluster; restore: () => void }> {
  const cluster = await StreamCluster.open(names, {
    'x-stream-max-segment-size-bytes': 512,
    'x-max-length-bytes': 1500,
  })
  for (const text of 'klmnopqrstuvwx') await cluster.publish('a', text)
  await cluster.seconds(1)
  for (const node of [...names].reverse()) await cluster.crash(node)
  const { files } = await cluster.logDisk('a')
  const intact = new Map(files)
  for (const name of files.keys()) if (!/segment|index/.test(name)) files.set(name, Buffer.alloc(40))
  for (const node of names) await cluster.restart(node)
  return { cluster, restore: () => intact.forEach((bytes, name) => void files.set(name, bytes)) }
}

test('a leader that cannot open its log hands the stream to a replica, and copies it back', async () => {
  const { cluster } = await corrupted('ab')
  await cluster.seconds(12)
  await cluster.publish('a', 'y')
  expect([cluster.syncSet('a'), cluster.tracker.state.at(-1)]).toEqual(['ab', 'a'])
  expect(await cluster.read('a', 13)).toBe('13:x 14:y')
})

test('a replica that has not finished copying its unreadable log again does not lead (STREAM-8)', async () => {
  const { cluster } = await corrupted('ab')
  const { store } = cluster.queues.node('a').streams
  const setAside = store.setAside.bind(store)
  store.setAside = (...names) => {
    cluster.hold('a', 'b') // Only now, because b compares the logs before it leads (LEAD-5).
    return setAside(...names)
  }
  await cluster.seconds(12)
  expect(await (await cluster.streamsDisk('a')).listDirectories()).toContainEqual(expect.stringContaining('unreadable'))
  expect([...(await cluster.logDisk('a')).files.keys()]).toEqual(['unverified'])
  await cluster.crash('b')
  await cluster.restart('b')
  cluster.queues.network.port('a').release('b')
  await cluster.seconds(3)
  await cluster.publish('a', 'y')
  expect(await cluster.read('b', 13)).toBe('13:x 14:y')
})

test('replicas that all cannot open their logs pass the stream on once a second at most', async () => {
  const cluster = await StreamCluster.open('ab')
  for (const node of 'ba') await cluster.crash(node)
  for (const node of 'ab') {
    const streams = await cluster.streamsDisk(node)
    await streams.subdirectory(String(cluster.uid))
    streams.subdirectory = () => Promise.reject(new Error('permission denied'))
  }
  for (const node of 'ab') await cluster.restart(node)
  const { epoch } = cluster.queues.record('a', cluster.uid)
  await cluster.seconds(12)
  expect(cluster.queues.record('a', cluster.uid).epoch - epoch).toBeLessThanOrEqual(12)
})

test('a stream whose only log cannot be opened refuses publishes and is reported, until the log is restored', async () => {
  const { cluster, restore } = await corrupted('a')
  await cluster.publish('a', 'refused')
  expect(cluster.queues.node('a').directory.streams.damage()).toMatchObject([{ failure: expect.any(String) }])
  restore()
  await cluster.seconds(11)
  await cluster.publish('a', 'y')
  expect([cluster.tracker.state.slice(-2), await cluster.read('a', 13)]).toEqual(['na', '13:x 14:y'])
})

async function loseHistory(cluster: StreamCluster, name: string): Promise<void> {
  const { dataDisk, metadata } = cluster.queues.node(name)
  const history = { self: name, lineage: 7, incarnation: 1, metadata: metadata.current, partedOf: () => [] }
  await rememberHistory(dataDisk, history)
}

test('messages that only a lost history confirmed are republished once (STREAM-6, DIVERGED-2)', async () => {
  const cluster = await StreamCluster.open('abcde')
  await cluster.publish('a', 'x')
  for (const node of 'bcd') cluster.hold('a', node)
  await cluster.publish('a', 'lost1', 'lost2') // The losing side, a and e, could have confirmed these.
  for (const node of 'ea') await cluster.crash(node)
  await cluster.publish('b', 'y')
  for (const node of 'ae') await loseHistory(cluster, node)
  for (const node of 'ae') await cluster.restart(node)
  await cluster.seconds(2)
  for (const node of 'abe') expect(await cluster.read(node)).toBe('0:x 1:y 2:lost1 3:lost2')
  const { diverged } = cluster.queues.node('a').streams
  expect([diverged.files(), diverged.has(cluster.uid)]).toEqual([[], false])
})

test('a stream that only the lost history had is republished into the stream of its name (STREAM-6)', async () => {
  const cluster = await StreamCluster.open('ab', { 'x-initial-cluster-size': 1 })
  await cluster.publish('a', 'lost')
  await cluster.crash('a')
  await loseHistory(cluster, 'a')
  await cluster.commit({ kind: 'deleteQueue', vhost: '/', name: 's', force: true })
  await cluster.restart('a')
  await cluster.seconds(2)
  cluster.uid = await cluster.queues.declare('s', 'b', { arguments: { 'x-queue-type': 'stream' } })
  await cluster.seconds(2)
  expect(await cluster.read('b')).toBe('0:lost')
})

/** The stopped node a has the message `lost` from a lost history, and the winning side has `y` in its place. */
async function withLostMessage(): Promise<StreamCluster> {
  const cluster = await StreamCluster.open('abc')
  await cluster.publish('a', 'x')
  for (const node of 'bc') cluster.hold('a', node)
  await cluster.publish('a', 'lost')
  await cluster.crash('a')
  await cluster.publish('b', 'y')
  await loseHistory(cluster, 'a')
  return cluster
}

const OTHER_STREAMS = [{ vhost: 'other' }, { name: 'other', isUnchanged: true }]

test.each(OTHER_STREAMS)('the saved messages of %j do not reach a stream that has their uid', async (identity) => {
  const cluster = await withLostMessage()
  const { dataDisk } = cluster.queues.node('a')
  const history = await readLostHistory(dataDisk)
  await writeHistory(dataDisk, { ...history, queues: history.queues.map((queue) => ({ ...queue, ...identity })) })
  await cluster.restart('a')
  await cluster.seconds(4)
  expect([await cluster.read('b'), cluster.queues.node('a').streams.diverged.files().length]).toEqual(['0:x 1:y', 1])
})

test.each(OTHER_STREAMS)(
  'a replica keeps no chunk of %j, which had its uid before a forced start',
  async (identity) => {
    const cluster = await StreamCluster.open('abc')
    await cluster.publish('a', 'ours')
    await cluster.crash('c')
    // The other stream has the same uid, and therefore the same first epoch.
    const other = await StreamCluster.open('abc')
    await other.publish('a', 'them')
    await other.crash('c')
    expect(other.uid).toBe(cluster.uid)
    const { files } = await cluster.logDisk('c')
    for (const [name, bytes] of (await other.logDisk('c')).files) files.set(name, bytes)
    await loseHistory(cluster, 'c')
    const { dataDisk } = cluster.queues.node('c')
    const history = await readLostHistory(dataDisk)
    await writeHistory(dataDisk, { ...history, queues: history.queues.map((queue) => ({ ...queue, ...identity })) })
    await cluster.restart('c')
    await cluster.seconds(4)
    const { diverged } = cluster.queues.node('c').streams
    const saved = await Promise.all(diverged.files().map((file) => diverged.read(file)))
    expect([await cluster.read('c'), cluster.syncSet('a'), diverged.has(cluster.uid)]).toEqual(['0:ours', 'abc', false])
    expect(saved.map(({ stream, chunks }) => [stream, chunks.includes('them')])).toMatchObject([[identity, true]])
  },
)

test('a log stays diverged if the node crashes just after it has forgotten the lost history (DIVERGED-1)', async () => {
  const cluster = await StreamCluster.open('a')
  await loseHistory(cluster, 'a')
  const data = cluster.queues.node('a').dataDisk
  await DivergedStreams.open(data, [cluster.uid])
  await forgetHistory(data)
  expect((await DivergedStreams.open(data, [cluster.uid])).has(cluster.uid)).toBe(true)
})

test('saved chunks stay on disk if their republishing fails (DIVERGED-3)', async () => {
  const cluster = await withLostMessage()
  await cluster.restart('a')
  const confirm = vi.spyOn(cluster.stream('a'), 'confirm')
  confirm.mockImplementation((tracker, seqNo) => tracker.partFailed(seqNo, { cause: 'leaderUnreachable' }))
  await cluster.seconds(2)
  const { diverged } = cluster.queues.node('a').streams
  expect([confirm.mock.calls.length > 0, diverged.files().length]).toEqual([true, 1])
  confirm.mockRestore()
  await cluster.seconds(2)
  expect([await cluster.read('b'), diverged.files()]).toEqual(['0:x 1:y 2:lost', []])
})
