import { decodeTable, plainToTable } from '@warren/codec'
import { COMMIT_QUEUE, MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { answered, FakeCluster, unavailable } from '../../test-support/fake-cluster.ts'
import { decodeRecord, PREFIX_BYTES } from '../format/records.ts'
import { SKIP_ADVICE } from './cluster-snapshot.ts'
import { takeBackup } from './take-backup.ts'

const STREAM = { stream: {} }
const COMPACTED = { stream: { compactionKey: 'key' } }
const SEALED = { messages: 2, ready: 1, readyBytes: 10, isEmpty: false, received: {} }
const RECEIVED = { sender: { floor: 3, above: [] } }

const page = (value: object, text = '') => ({ ...answered(value), data: Buffer.from(text) })
const sealedStream = (endOffset: number, offsets = [], received = {}) =>
  answered({ state: { firstOffset: 10, endOffset, sequences: [], offsets, states: [] }, endIndex: 5, received })
/** Gives the answers in turn, and then repeats the last. */
const inTurn =
  (...answers: object[]) =>
  () =>
    answers.length > 1 ? answers.shift() : answers[0]

function recordsOf(bytes: Buffer) {
  if (bytes.length === 0) return []
  const end = PREFIX_BYTES + bytes.readUInt32BE(0) + bytes.readUInt32BE(4)
  return [decodeRecord(bytes.subarray(0, end)), ...recordsOf(bytes.subarray(end))]
}

/** Takes the settings of the queues by name. Each queue and stream has two pages of one message. */
function setUp(queues: Record<string, object> = { q: {} }) {
  const cluster = new FakeCluster()
  const { service, answers, time } = cluster
  const leader = { name: 'warren@a', running: true }
  service.dependencies.metadata.current.member = () => leader
  for (const [name, settings] of Object.entries(queues))
    Object.assign(cluster.declare(name, settings), {
      durable: true,
      autoDelete: false,
      arguments: plainToTable({ name }),
    })
  Object.assign(answers, {
    seal: (question) => answered(question.queues.map(() => SEALED)),
    read: ({ after }) =>
      after < 2
        ? page({ messages: 1, omitted: 0, last: after + 1 }, `entry ${after}`)
        : page({ messages: 0, omitted: 0 }),
    sealStream: () => sealedStream(12),
    readStream: ({ offset }) => page({ messages: 1, nextOffset: offset + 1 }, `chunk ${offset}`),
  })
  async function backUp(options = {}) {
    const pieces: Buffer[] = []
    const progress: string[] = []
    const outcome = await time.until(
      takeBackup(service, {
        id: 'id',
        isSelected: () => true,
        definitions: () => [],
        write: async (bytes) => pieces.push(bytes) > 0,
        progress: (messages, total) => progress.push(`${messages}/${total}`),
        ...options,
      }),
    )
    const records = recordsOf(Buffer.concat(pieces))
    const heads = (kind: string) => records.map(({ head }) => head).filter((head) => head.kind === kind)
    return { ...outcome, records, heads, progress: [...new Set(progress)] }
  }
  /** An answer that takes five seconds. */
  const slowly = (answer: object) => () => {
    time.skip(5_000)
    return answer
  }
  return { cluster, answers, leader, backUp, slowly }
}

test('the records have the documented order, with the definitions of shovels after the messages', async () => {
  const { backUp } = setUp({ q: {}, s: STREAM })
  const definitions = () => [
    { text: 'shovels', followsMessages: true },
    { text: 'users', followsMessages: false },
  ]

  const { records, value, progress } = await backUp({ definitions })

  expect(records.map(({ head, data }) => head.name ?? (String(data) || head.kind))).toEqual([
    'header',
    's',
    'q',
    'users',
    'chunk 10',
    'chunk 11',
    'streamEnd',
    'entry 0',
    'entry 1',
    'shovels',
    'end',
  ])
  expect(records.at(-1).head).toEqual({ kind: 'end', messages: 4 })
  expect(value).toEqual({ id: 'id', queues: 2, messages: 4, skipped: [], warnings: [] })
  expect(progress).toEqual(['1/4', '2/4', '3/4', '4/4'])
})

test('queues that pass messages on follow their possible targets', async () => {
  const queues = {
    [COMMIT_QUEUE]: {},
    'amq.transactions.x': {},
    'amq.delayed.x': {},
    dead: { deadLetterExchange: '' },
    retaining: { keepDropped: {} },
    first: {},
    second: {},
    third: {},
    s: STREAM,
  }
  const { cluster, backUp } = setUp(queues)
  cluster.queues.get(7).leader = 'b'

  const { heads } = await backUp()

  expect(heads('queue').map(({ name }) => name)).toEqual([
    's',
    'first',
    'second',
    'third',
    'dead',
    'retaining',
    'amq.delayed.x',
    'amq.transactions.x',
    COMMIT_QUEUE,
  ])
})

test("exclusive queues, unselected queues and a node's MQTT queues are omitted", async () => {
  const { cluster, backUp } = setUp({ exclusive: {}, other: {}, 'amq.mqtt.node': {}, [MQTT_RETAINED_QUEUE]: {} })
  cluster.queues.get(1).exclusiveOwner = {}

  const { heads } = await backUp({ isSelected: ({ name }) => name !== 'other' })

  expect(heads('queue')).toMatchObject([{ name: MQTT_RETAINED_QUEUE }])
})

test.each([
  ['q', { overflow: 'drop-head', messagesMax: 5, messageBytesMax: 50 }, { messagesMax: 5, bytesMax: 50 }],
  ['q', { overflow: 'drop-head', messagesMax: 2 ** 63 }, {}],
  ['q', { overflow: 'reject-publish', messagesMax: 5 }, {}],
  ['amq.dropped.q', { overflow: 'drop-head', messagesMax: 5 }, {}],
  ['q', { type: 'quorum' }, { defaultPriorities: 2 }],
])('the record of %s with %o has its arguments and %o', async (name, settings, fields) => {
  const [, { head, data }] = (await setUp({ [name]: settings }).backUp()).records

  expect(head).toEqual({
    kind: 'queue',
    vhost: '/',
    name,
    durable: true,
    autoDelete: false,
    isStream: false,
    messages: 2,
    ready: 1,
    readyBytes: 10,
    ...fields,
  })
  expect(decodeTable(data, 0, data.length).value).toEqual(plainToTable({ name }))
})

test('each attempt has a snapshot of its own, and closes it', async () => {
  const { cluster, answers, backUp } = setUp()
  answers.seal = inTurn(answered([null]), answered([SEALED]))

  const { value } = await backUp({ maySkip: true })

  expect(value.skipped).toEqual([])
  expect(new Set(cluster.questions('open').map(({ backup }) => backup)).size).toBe(2)
  expect(cluster.questions('close')).toEqual(cluster.questions('open'))
})

test.each([
  [true, 3],
  [false, 1],
])('a queue is skipped after 15 seconds, or at once if its node is down: running %s', async (running, attempts) => {
  const { cluster, answers, leader, backUp, slowly } = setUp()
  leader.running = running
  answers.seal = slowly(answered([null]))

  const { heads } = await backUp({ maySkip: true })

  expect(heads('header')).toMatchObject([{ skipped: [{ name: 'q' }] }])
  expect(cluster.questions('seal')).toHaveLength(attempts)
})

test.each([
  ['has no leader', 'seal', answered([null]), true, 'it has no leader, or waits for a commit'],
  ['has lost its snapshot', 'read', { kind: 'refused', text: 'lost' }, true, 'on node warren@a: lost'],
  ['stays unreachable', 'read', unavailable('timeout'), true, 'on node warren@a: timeout'],
  ['goes down', 'read', unavailable('timeout'), false, "went down before queue 'q' in vhost '/' was read"],
])('a queue that %s fails the backup unless it may be skipped', async (_, kind, answer, running, reason) => {
  const { answers, leader, backUp, slowly } = setUp()
  answers[kind] = slowly(answer)
  leader.running = running

  expect((await backUp()).error).toContain(`${reason}\n${SKIP_ADVICE}`)
  expect((await backUp({ maySkip: true })).value.skipped).toMatchObject([
    { name: 'q', reason: expect.stringContaining(reason) },
  ])
})

test('a node that counts as down is read as long as it answers', async () => {
  const { leader, backUp } = setUp()
  leader.running = false

  expect((await backUp()).value.messages).toBe(2)
})

test('the wait for a skipped stream does not use up the time for the other queues', async () => {
  const { cluster, answers, backUp, slowly } = setUp({ q: {}, s: STREAM })
  cluster.onBarrier = inTurn(undefined, { text: 'timeout' }, undefined)
  answers.sealStream = slowly(unavailable('timeout'))

  expect((await backUp({ maySkip: true })).value).toMatchObject({ messages: 2, skipped: [{ name: 's' }] })
})

test.each(['"header"', 'entry 0'])(
  'a backup fails if ctl disconnects at %s, although it may skip queues',
  async (text) => {
    const { error } = await setUp().backUp({ maySkip: true, write: async (bytes) => !bytes.includes(text) })

    expect(error).toBe('ctl has disconnected')
  },
)

test('messages that all their targets have are omitted from the total', async () => {
  const { cluster, answers, backUp } = setUp({ q: {}, 'amq.transactions.x': {} })
  answers.seal = () => answered([{ ...SEALED, received: RECEIVED }, SEALED])
  answers.read = inTurn(page({ messages: 2, omitted: 0 }, 'entries'), page({ messages: 1, omitted: 1 }, 'entry'))

  const { ok, progress } = await backUp()

  expect(ok).toBe(true)
  expect(progress).toEqual(['2/4', '3/3'])
  expect(cluster.questions('read').map(({ received }) => received)).toEqual([{}, { 1: RECEIVED }])
})

test('a stream that is deleted while it is read causes a warning', async () => {
  const { cluster, backUp } = setUp({ s: STREAM })

  const { value } = await backUp({ progress: () => cluster.queues.clear() })

  expect(value).toMatchObject({ messages: 1, warnings: ["queue 's' in vhost '/' was deleted during the backup"] })
})

test('a stream that fails its second seal does not count as having the transactional messages', async () => {
  const { cluster, answers, backUp, slowly } = setUp({ s: STREAM, 'amq.transactions.x': {} })
  answers.sealStream = vi.fn(slowly(unavailable('timeout'))).mockReturnValueOnce(sealedStream(12, [], RECEIVED))

  const { heads } = await backUp({ maySkip: true })

  expect(heads('queue')).toMatchObject([{ name: 'amq.transactions.x' }])
  expect(cluster.questions('read')[0].received).toEqual({})
})

test.each([
  ['a compacted stream with gaps', 14, COMPACTED, 1],
  ['a compacted stream without gaps', 12, COMPACTED, 2],
  ['another stream with gaps', 12, STREAM, 1],
])(
  '%s is read up to offset %i, with the stored offsets of its first seal',
  async (_, endOffset, settings, messages) => {
    const { answers, backUp } = setUp({ s: settings })
    const offsets = [['reader', '10']]
    answers.sealStream = inTurn(sealedStream(11, offsets), sealedStream(12), sealedStream(14), sealedStream(16))
    answers.readStream = inTurn(page({ messages, nextOffset: 12 }, 'old'), page({ messages: 2, nextOffset: 14 }, 'new'))

    expect((await backUp()).heads('streamEnd')).toMatchObject([{ state: { endOffset, offsets } }])
  },
)

test('a backup fails if every pass over a compacted stream finds new gaps', async () => {
  const { cluster, answers, backUp } = setUp({ s: COMPACTED })
  answers.sealStream = () => sealedStream(10 + 2 * cluster.questions('sealStream').length)
  answers.readStream = ({ offset }) => page({ messages: 1, nextOffset: offset + 2 }, 'chunk')

  expect((await backUp()).error).toBe("queue 's' in vhost '/' is compacted faster than it is read")
})

test('an empty page ends a stream whose remaining messages retention has removed', async () => {
  const { answers, backUp } = setUp({ s: STREAM })
  answers.readStream = inTurn(page({ messages: 0, nextOffset: 10 }), { kind: 'refused', text: 'read again' })

  expect((await backUp()).value.messages).toBe(0)
})

test('messages that the leader cannot find fail the backup, although it may skip queues', async () => {
  const { answers, backUp } = setUp()
  answers.read = () => page({ messages: 0, omitted: 0 })

  expect((await backUp({ maySkip: true })).error).toBe("2 messages of queue 'q' in vhost '/' could not be read")
})

test('a backup warns if the node of an unselected commit queue is down (SNAPSHOT-4)', async () => {
  const { cluster, backUp } = setUp()
  cluster.declare(COMMIT_QUEUE, {}, 'c')

  const { value } = await backUp({ isSelected: ({ name }) => name === 'q' })

  expect(value.warnings).toEqual([expect.stringContaining('is not selected and may still hold them')])
})
