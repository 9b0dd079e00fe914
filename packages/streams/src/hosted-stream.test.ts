/** `HostedStream` in its directory: how a replica begins and ceases to lead. */
import { ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { ALONE, directoryNode, FOLLOWING, OPEN } from '../test-support/directory-node.ts'
import { chunkOf } from '../test-support/stream-fakes.ts'

const NEXT_EPOCH = { epoch: 3, epochs: [{ epoch: 3, begunAt: 9 }] }
const WITH_B = { mirrors: ['b'], syncSet: ['a', 'b'] }
const EMPTY_LOG = ok({ epochs: [], endIndex: 0, isUnverified: false })
const QUESTION = { kind: 'askLeader', id: 1, question: { kind: 'statistics' } }

async function setUp(placement?: object, options = {}) {
  const node = await directoryNode(placement, options)
  const sentOf = (kind: string) => node.sent.filter((message) => message.kind === kind)
  return {
    ...node,
    sentOf,
    service: () => node.directory.leaderService(7),
    /** Node b sends a batch. Returns the kind of the answer. */
    async batch(sequence: number, oldest = sequence): Promise<string | undefined> {
      node.receive({ kind: 'batch', incarnation: 2, sequence, oldest, publisher: '' }, { bytes: chunkOf(0, ['x']) })
      await node.settle()
      return node.sent.find((answer) => answer.sequence === sequence)?.kind
    },
    async answerCheck(): Promise<void> {
      node.receive({ kind: 'reply', id: sentOf('askNode').at(-1).id, result: EMPTY_LOG }, { epoch: 0 })
      await node.settle()
    },
  }
}

/** The standby replica comes later, because a leader without files would first restore its log from it. */
async function withStandby() {
  const node = await setUp(ALONE)
  node.place({ ...ALONE, standby: 's' })
  await node.settle()
  return node
}

describe('a leader that cannot open its log', () => {
  async function failing(placement: object) {
    const node = await setUp()
    vi.spyOn(node.store, 'openLog').mockRejectedValueOnce(new Error('EIO'))
    node.place(placement)
    node.receive(QUESTION)
    await node.settle()
    return node
  }

  test('fails the waiting questions with the cause', async () => {
    const { sentOf } = await failing(ALONE)
    expect(sentOf('reply')).toMatchObject([{ result: { error: { text: "the stream's log cannot be opened: EIO" } } }])
  })

  test('tries again after 10 s, and then asks the nodes whose messages it dropped to reconnect', async () => {
    const { receive, tick, service, sentOf } = await failing(ALONE)
    receive({ kind: 'toCoordinator', message: {} })
    await tick(9_999)
    expect(service()).toBeUndefined()

    await tick(1)
    expect(service()).toBeDefined()
    await tick(10_000)
    expect(sentOf('reconnect')).toHaveLength(1)
  })

  test('later also refuses the batches that were sealed before their node knew of a refusal', async () => {
    const { batch, tick } = await failing(ALONE)
    expect(await batch(1)).toBe('refused')
    await tick(10_000)
    expect(await batch(2, 1)).toBe('refused')
    expect(await batch(3, 3)).toBe('committed')
  })

  test.each([
    ['b', ['c']],
    ['bc', []],
  ])('offers the stream to a running replica (stopped: %s)', async (names, targets) => {
    const { stopped, tick, proposals } = await failing({})
    for (const name of names) stopped.add(name)
    await tick()
    expect(proposals).toMatchObject(targets.map((to) => ({ kind: 'transferLeader', to, isRescue: true })))
  })
})

describe('a leader whose log may be incomplete (STREAM-8)', () => {
  test('answers the waiting questions after the comparison', async () => {
    const { receive, settle, answerCheck, sentOf } = await setUp(WITH_B)
    receive(QUESTION)
    await settle()
    expect(sentOf('reply')).toEqual([])

    await answerCheck()
    expect(sentOf('reply')).toMatchObject([{ result: { ok: true } }])
  })

  test('fails them after 10 s, and reports a failure until the comparison succeeds', async () => {
    const { receive, tick, sentOf, directory, log, answerCheck } = await setUp(WITH_B)
    receive(QUESTION)
    await tick(9_999)
    expect(sentOf('reply')).toEqual([])

    await tick(1)
    expect(sentOf('reply')).toMatchObject([{ result: { ok: false } }])
    await tick(1)
    expect(directory.damage()).toMatchObject([{ failure: expect.stringContaining('may lack confirmed messages') }])
    expect(log.error).toHaveBeenCalledOnce()

    await answerCheck()
    expect(directory.damage()).toEqual([])
  })

  test('leads without a failure once it is the only replica', async () => {
    const { place, tick, service, directory } = await setUp(WITH_B)
    place(ALONE)
    await tick(10_000)
    expect(service()).toBeDefined()
    expect(directory.damage()).toEqual([])
  })

  test('asks a replica as soon as its lane opens', async () => {
    const { closedLanes, place, settle, directory, sentOf } = await setUp()
    closedLanes.add('b')
    place(WITH_B)
    await settle()

    closedLanes.clear()
    directory.laneChanged('b')
    expect(sentOf('askNode')).toMatchObject([{ question: { kind: 'logSummary' } }])
  })

  test('does not begin to replicate if the answer arrives after its epoch', async () => {
    const { place, answerCheck, sentOf } = await setUp(WITH_B)
    place({ ...FOLLOWING, ...NEXT_EPOCH })
    await answerCheck()
    expect(sentOf('open')).toEqual([])
  })
})

describe('a change of the metadata', () => {
  test('within the epoch reaches the running leader', async () => {
    const { place, service } = await setUp(ALONE)
    place({ ...ALONE, mirrors: ['b'] })
    expect(service().leader.record.mirrors).toEqual(['b'])
  })

  test.each([ALONE, FOLLOWING])('to a new epoch with %j closes the coordinator of the old one', async (placement) => {
    const coordinator = { received() {}, close: vi.fn() }
    const { receive, settle, place, service } = await setUp(ALONE, { coordinator: () => coordinator })
    receive({ kind: 'toCoordinator', message: {} })
    await settle()

    place({ ...placement, ...NEXT_EPOCH })

    expect(coordinator.close).toHaveBeenCalledOnce()
    expect(service()).toBeUndefined()
  })

  test('to another leader while the log is being opened ends the attempt to lead', async () => {
    const { place, settle, sent } = await setUp()
    place(WITH_B)
    place({ ...FOLLOWING, ...NEXT_EPOCH })
    await settle()
    expect(sent).toEqual([])
  })

  test.each([
    ['declares a covered stream', 0, [{ epoch: 1, standby: 's' }]],
    ['gives this node a covered stream', 1, [{ standby: 's' }]],
    ['gives this node an uncovered stream', 0, [{}]],
    ['covers an existing stream', 1, [{ epoch: 1 }, { epoch: 1, standby: 's' }]],
  ])('that %s counts as %i gaps (STANDBY-STREAM-7)', async (_, gaps, placements) => {
    const { place, directory } = await setUp()
    for (const placement of placements) place({ ...ALONE, ...placement })
    expect(directory.standby.reportNow().gaps).toBe(gaps)
  })

  test.each([
    [{ standby: 's' }, { opens: 0, chunks: 1 }],
    [
      { standby: 's', mirrorsChangedAt: 2 },
      { opens: 1, chunks: 0 },
    ],
    [{ standby: 't' }, { opens: 1, chunks: 0 }],
    [{ standby: undefined }, { opens: 0, chunks: 0 }],
  ])('from the standby s to %j is followed by %j', async (change, { opens, chunks }) => {
    const { place, receive, sent, sentOf, publish } = await withStandby()
    receive({ kind: 'have', session: sentOf('open')[0].session, endIndex: 0, syncedIndex: 0 }, { from: 's' })
    sent.length = 0

    place({ ...ALONE, ...change })
    await publish('x')

    expect(sentOf('open')).toHaveLength(opens)
    expect(sentOf('chunks')).toHaveLength(chunks)
  })
})

test('a tick replaces a session that the standby replica has ended', async () => {
  const { receive, sentOf, tick } = await withStandby()
  receive({ kind: 'restart', session: sentOf('open')[0].session }, { from: 's' })
  await tick()
  expect(sentOf('open')).toHaveLength(2)
})

describe('a batch of incarnation 2 (PRODUCER-4)', () => {
  test.each([
    [{ incarnation: 2, returns: 0, running: false, isStandby: true }, 'committed'],
    [{ incarnation: 3, returns: 0, running: false, isStandby: true }, 'refused'],
    [{ incarnation: 2, returns: 0, running: false }, 'refused'],
  ])('from the member %j is %s', async (member, answer) => {
    const { metadata, batch } = await setUp(ALONE)
    metadata.member = () => member
    expect(await batch(1)).toBe(answer)
  })

  test('from a removed node is refused, and so is its successor although the node is a member again', async () => {
    const { metadata, directory, batch } = await setUp(ALONE)
    metadata.member = () => undefined
    directory.onEvents([{ kind: 'memberRemoved', member: { id: 'b', incarnation: 2 } }])
    expect(await batch(1)).toBe('refused')

    metadata.member = () => ({ incarnation: 2, returns: 0, running: true })
    expect(await batch(2, 1)).toBe('refused')
  })
})

describe('a replica that follows', () => {
  test.each([
    ['a new epoch', ({ place }) => place({ ...FOLLOWING, ...NEXT_EPOCH }), []],
    ['its removal', ({ place }) => place({ ...FOLLOWING, mirrors: [], parted: ['a'] }), []],
    ['a new session', ({ receive }) => receive({ ...OPEN, session: 2 }), [{ session: 2 }]],
  ])('does not answer an `open` from before %s', async (_, event, answers) => {
    const node = await setUp(FOLLOWING)
    node.receive(OPEN)
    event(node)
    await node.settle()
    expect(node.sentOf('have')).toMatchObject(answers)
  })
})

test('a node that stops does not open the logs that were about to be opened', async () => {
  const { place, directory, settle, store } = await setUp()
  const openLog = vi.spyOn(store, 'openLog')
  place(ALONE)
  directory.close()
  await settle()
  expect(openLog).not.toHaveBeenCalled()
})
