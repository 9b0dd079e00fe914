import { describe, expect, test, vi } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'
import { Deliveries } from '../consuming/deliveries.ts'

const COMMITTED = { kind: 'committed' }
const DEDUPLICATING = { 'x-message-deduplication': true }
const withId = (id: string) => ({ headers: { 'x-deduplication-header': id } })

/** A transactional channel with the deliveries 1 to 4, whose indexes begin at 11 and whose ids are `m1` to `m4`. */
function start(table = {}, config = {}) {
  const opened = openScripted(table, config)
  const { node, queue, channel, consume, account, done } = opened
  channel.setPrefetch(10, false)
  consume()
  for (const n of [1, 2, 3, 4]) queue.deliver(10 + n, withId(`m${n}`))
  channel.enableTransactions(() => {})
  node.take()
  const commits: { publishes: object[]; removals: object[] }[] = []
  const committer = {
    clientClosing() {},
    outcome: COMMITTED,
    commit({ publishes, removals }, decided) {
      const shown = publishes.map(({ targets, isReplacement }) =>
        [...targets.map(({ record }) => record.name), ...(isReplacement ? ['(replaces)'] : [])].join(' '),
      )
      commits.push({ publishes: shown, removals: [...removals.values()] })
      node.time.soon(() => decided(committer.outcome))
    },
  }
  node.context.committer = committer
  const commit = () => {
    channel.endTransaction('commit', done)
    return node.run()
  }
  return { ...opened, commits, committer, commit, bytes: () => account.bytesOf('transaction') }
}

describe('settlements', () => {
  test('a cumulative acknowledgement visits only the deliveries that no earlier one has, until a rollback', () => {
    const { node, channel, commits, commit } = start()
    const visits = vi.spyOn(Deliveries.prototype, 'outstandingTags')
    for (const tag of [1, 2, 4, 3]) channel.settle(tag, true, 'ack')
    expect(visits.mock.results.map(({ value }) => value)).toEqual([[1], [2], [3, 4], []])
    visits.mockRestore()

    channel.endTransaction('rollback', () => {})
    node.run()
    channel.settle(2, true, 'ack')
    commit()
    expect(commits).toMatchObject([{ removals: [{ acks: [11, 12] }] }])
  })

  test('acknowledgements and rejections are part of the commit, and requeues follow it', () => {
    const { node, channel, commits, commit, bytes } = start()
    channel.annotate(2, Buffer.from('note'))
    for (const [at, outcome] of ['ack', 'discard', 'requeue', 'discard'].entries())
      channel.settle(at + 1, false, outcome)
    expect([node.take(), channel.facts().acksUncommitted, bytes()]).toEqual([[], 4, 4 * 100 + 400 + 4])
    expect(commit()).toEqual([
      'q: annotate 12 note',
      'q: ack 11',
      'q: discard 12',
      'q: requeue 13',
      'q: discard 14',
      'done',
    ])
    const discards = [
      [12, btoa('note')],
      [14, ''],
    ]
    expect([commits, bytes()]).toEqual([[{ publishes: [], removals: [{ acks: [11], discards }] }], 0])
  })

  test.each(['a stream without a group', 'a deleted queue'])('the acknowledgements of %s follow the commit', (kind) => {
    const { node, channel, commits, commit } = start(kind === 'a deleted queue' ? {} : STREAM)
    if (kind === 'a deleted queue') node.service.commit({ kind: 'deleteQueue', vhost: '/', name: 'q', force: true })
    channel.settle(1, false, 'ack')
    expect([commit(), commits[0].removals]).toEqual([['q: ack 11', 'done'], []])
  })

  test('a tag is settled once, and a multiple settlement and basic.recover skip it', () => {
    const { node, channel, commit } = start()
    channel.settle(2, false, 'discard')
    channel.settle(2, false, 'ack')
    channel.settle(3, true, 'ack')
    channel.recover()
    expect(node.take()).toEqual([{ kind: 'unknownDeliveryTag', tag: 2 }, 'q: release 14'])
    expect(commit()).toEqual(['q: discard 12', 'q: ack 11', 'q: ack 13', 'done'])
  })

  test('a rollback discards everything, and the deliveries can be settled again', () => {
    const { client, channel, commits, commit, bytes } = start()
    client.publish()
    channel.annotate(1, Buffer.from('note'))
    channel.settle(2, true, 'discard')
    channel.endTransaction('rollback', () => {})
    expect(bytes()).toBe(0)
    channel.settle(1, false, 'ack')
    expect(commit()).toEqual(['q: ack 11', 'done'])
    expect(commits).toEqual([{ publishes: [], removals: [{ acks: [11], discards: [] }] }])
  })

  test('the outcomes that a protocol holds are charged until the channel closes', () => {
    const { channel, bytes } = start()
    channel.publisher.transaction.holdOutcomes(2)
    expect(bytes()).toBe(256)
    channel.abort()
    expect(bytes()).toBe(0)
  })
})

describe('publishes', () => {
  test('a mandatory message is returned at the commit if its queue is down by then', () => {
    const { node, queue, client, commit } = start()
    node.declare('up')
    for (const routingKey of ['q', 'up']) client.publish({ routingKey, mandatory: true })
    queue.takesPublishes = false
    expect(commit()).toEqual(['returned 0', 'done'])
  })

  test('a transaction of a channel with confirms is rolled back if a mandatory message has no available queue', () => {
    const { queue, client, channel, commit, bytes } = start()
    channel.publisher.transaction = channel.createTransaction()
    client.publish({ mandatory: true })
    queue.takesPublishes = false
    expect([commit(), bytes()]).toEqual([
      [
        {
          kind: 'commitRolledBack',
          reason: 'a message has no available queue',
          cause: expect.stringMatching(/unroutable|leaderUnreachable/),
        },
      ],
      0,
    ])
  })

  test('a message above the memory limit frees the others and fails the commit, but not the next one', () => {
    const { node, client, channel, commits, commit, bytes } = start({}, { unfinishedBytesMax: 1_000 })
    for (const body of ['small', 'x'.repeat(1_000)]) client.publish({ body })
    expect([node.take(), bytes(), channel.facts().messagesUncommitted]).toEqual([
      [{ kind: 'bufferLimit', max: 1_000 }],
      0,
      0,
    ])
    expect(commit()).toEqual([{ kind: 'commitRolledBack', reason: 'a message was refused', cause: 'noMetadataQuorum' }])
    client.publish()
    expect([commit(), commits]).toEqual([['done'], [{ publishes: ['q'], removals: [] }]])
  })

  test('a message that the protocol has already admitted is not refused for its memory', () => {
    const { client, channel, commit } = start({}, { unfinishedBytesMax: 1_000 })
    channel.publisher.transaction.isAdmitted = true
    client.publish({ body: 'x'.repeat(1_000) })
    expect(commit()).toEqual(['done'])
  })

  test.each([
    [COMMITTED, ['reply', 'done']],
    [{ kind: 'rolledBack', reason: 'full' }, [{ kind: 'commitRolledBack', reason: 'full' }]],
    [{ kind: 'unknown', reason: 'timeout' }, [{ kind: 'commitUnknown', reason: 'timeout' }]],
  ])('a direct reply is charged, and is sent only after a successful commit (%j)', (outcome, effects) => {
    const { node, client, channel, committer, commit, bytes } = start()
    const { name } = channel.openReplyAddress(() => node.effects.push('reply'))
    committer.outcome = outcome
    client.publish({ routingKey: name })
    expect([node.take(), bytes() > 800]).toEqual([[], true])
    client.publish()
    expect(commit()).toEqual(effects)
  })

  test.each(['rollback', 'commit', 'close during the commit'])('a large message is pinned until a %s ends', (end) => {
    const { node, client, channel } = start()
    let pins = 0
    node.context.directory.messageLog.buffers = { pin: () => ++pins > 0, unpin: () => --pins }
    client.publish()
    expect(pins).toBe(1)
    channel.endTransaction(end === 'rollback' ? end : 'commit', () => {})
    expect(channel.isBusy).toBe(end !== 'rollback')
    if (end === 'close during the commit') channel.abort()
    expect(pins).toBe(end === 'rollback' ? 0 : 1)
    node.run()
    expect(pins).toBe(0)
  })

  test('a publish replaces the message with its id that the transaction removes from a deduplicating queue', () => {
    const { node, client, channel, commits, commit } = start(DEDUPLICATING)
    node.declare('other')
    for (const name of ['q', 'other']) node.service.bind('amq.fanout', name)
    for (const [at, outcome] of ['ack', 'discard', 'requeue'].entries()) channel.settle(at + 1, false, outcome)
    for (const id of ['m1', 'm2', 'm3', 'm1']) client.publish({ exchange: 'amq.fanout', ...withId(id) })
    commit()
    const [split, whole] = [['q (replaces)', 'other'], ['q other']]
    expect(commits[0].publishes).toEqual([...split, ...split, ...whole, ...whole])
  })
})

describe('the resources of a commit', () => {
  test('its messages stay charged until it ends, although its channel closes', () => {
    const { node, client, channel, bytes } = start()
    client.publish()
    const held = bytes()
    channel.endTransaction('commit', () => {})

    channel.abort()
    expect(node.memory.shares.transaction.bytes).toBe(held)

    node.run()
    expect(node.memory.shares.transaction.bytes).toBe(0)
  })

  test('CC keys are charged beyond their size in the message', () => {
    const keys = ['k'.repeat(200)]
    const [ordinary, copied] = [{ DD: keys }, { CC: keys }].map((headers) => {
      const { client, bytes } = start()
      client.publish({ headers })
      return bytes()
    })

    expect(copied - ordinary).toBeGreaterThan(2 * 200)
  })

  test('a message that the protocol has admitted is charged without being refused', () => {
    const { node, client, channel, bytes } = start({}, { unfinishedBytesMax: 10 })
    channel.publisher.transaction.isAdmitted = true

    client.publish({ body: 'x'.repeat(100) })

    expect(node.run()).toEqual([])
    expect(bytes()).toBeGreaterThan(100)
  })

  test.each([[true], [false]])(
    'a rollback names the limit that the messages exceed together (pinned: %s)',
    (isPinned) => {
      const { node, client, committer, commit } = start()
      const { directory } = node.context
      directory.messageLog.buffers.pin = () => isPinned
      directory.lengthLimits = {
        isOn: true,
        predictRefusal: () => undefined,
        firstRefusing: ([[, bytes]]) => (bytes > 2_000 ? { reason: 'quota' } : undefined),
      }
      committer.outcome = { kind: 'rolledBack', reason: 'refused' }

      for (let n = 0; n < 2; n += 1) client.publish({ body: 'x'.repeat(1_000) })

      expect(commit()).toMatchObject([{ kind: 'commitRolledBack', limit: 'quota' }])
    },
  )

  test.each([
    [
      'a stream',
      STREAM,
      [
        [11, 'ack'],
        [12, 'ack'],
      ],
    ],
    ['a queue', {}, undefined],
  ])(
    'acknowledgements for %s that are repeated after a rollback reach consumer groups only for a stream',
    (_, table, groups) => {
      const { node, channel, committer, commit } = start(table)
      node.context.streamConsumers.settlementsOf = (settled) => [...settled]
      committer.commit = vi.fn()
      channel.settle(2, true, 'ack')
      channel.endTransaction('rollback', () => {})

      channel.settle(2, true, 'ack')
      commit()

      expect(committer.commit.mock.calls[0][0].groups).toEqual(groups)
    },
  )
})
