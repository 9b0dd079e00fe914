import type { MetadataAccess } from '@warren/cluster'
import { ByteWriter } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { type Incarnation, type LogIndex, type NodeId, present, type QueueUid } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { A, applyTo, B, C, LineLog, metadataWithQueue, recordWith } from '../../../test-support/queue-fakes.ts'
import type { Claim } from '../../queue-operations.ts'
import { Turn } from '../../turn.ts'
import type { LocalQueue } from '../leader/local-queue.ts'
import { writeClaims } from '../records/wire/peer-codec.ts'
import type { PendingRequest } from '../remote/peers/client/queue-requests.ts'
import type { PeerConnection } from '../remote/peers/peer-connection.ts'
import { DeliveryClaims } from './delivery-claims.ts'

const HOLDER = { connectionId: 'connection', channelName: 'channel', consumerTag: 'tag' }
const HELD = Float64Array.of(1, 2)

function claimOf(...indexes: number[]): Claim {
  return { ...HOLDER, indexes: indexes as LogIndex[] }
}

/** `A` leads a queue, which records its calls in `events`. `C` is down, and the lane to `B` is open. */
function open(singleActiveConsumer = true, sliceMessages = 65_536) {
  const { metadata, record } = metadataWithQueue({ 'x-single-active-consumer': singleActiveConsumer })
  const declareDown = (node: NodeId) => applyTo(metadata, { kind: 'nodeDown', node, incarnation: 1 as Incarnation })
  declareDown(C)
  const [time, log] = [new ManualTime(), new LineLog()]
  const events: string[] = []
  const requests: PendingRequest[] = []
  const fake = {
    record,
    isClosed: false,
    machine: { awaitHolders: () => events.push('await holders') },
    pump: { sliced: { block: () => events.push('block'), unblock: () => events.push('unblock') }, scheduleFlush() {} },
    consumerRegistry: {
      claimed: {
        claim: () => true,
        add: ({ indexes }: Claim) => events.push(`claimed ${indexes}`),
        postponeResuming() {
          events.push('postpone')
          return () => events.push('release')
        },
      },
      resumeHolders: () => events.push('resume'),
    },
    takeBack: (indexes: Float64Array) => events.push(`requeue ${indexes}`),
  }
  const queue = fake as unknown as LocalQueue
  const client = { askClaims: (_uid: number, _epoch: number, request: PendingRequest) => requests.push(request) }
  const slices: (() => boolean)[] = []
  const lane = { isOpen: true, client, lane: { continueRecord: (slice: () => boolean) => slices.push(slice) } }
  const claims = new DeliveryClaims({
    nodeId: A,
    metadata: { current: metadata } as MetadataAccess,
    clock: time,
    timers: time,
    turn: Object.assign(new Turn(time), { sliceMessages }),
    log,
    handleOf: () => queue,
    openLane: () => (lane.isOpen ? (lane as unknown as PeerConnection) : undefined),
  })
  claims.holders.add({ claim: (_queue, list) => list.push(claimOf(7)), unackedSources: () => [], groupsLost() {} })
  /** Answers the last request. */
  const reply = (...answer: Claim[]): void => {
    const writer = new ByteWriter()
    writer.u8(0) // Success.
    writeClaims(answer, writer)
    present(requests.at(-1)).answered(writer.buffer, 0, writer.length)
  }
  return { time, log, events, requests, fake, queue, lane, claims, reply, declareDown, slices }
}

type Opened = ReturnType<typeof open>
const ENDS = [
  ['the queue has closed', ({ fake }: Opened) => Object.assign(fake, { isClosed: true })],
  ['the application has stopped', ({ claims }: Opened) => claims.stop()],
] as const

describe('a new leader (CLAIM-1)', () => {
  test('blocks its queue until the running nodes have answered', () => {
    const { time, events, queue, claims, reply } = open()
    claims.collect(queue)
    time.step()
    expect(events).toEqual(['block', 'await holders', 'claimed 7'])
    reply(claimOf(1, 2))
    expect(events.slice(3)).toEqual(['claimed 1,2', 'resume', 'unblock'])
  })

  test('takes a long answer in slices, and resumes no holder before its end (CLAIM-7)', () => {
    const { time, events, queue, claims, reply, slices } = open(true, 32)
    claims.collect(queue)
    time.step()
    reply(claimOf(1, 2, 3, 4, 5))
    expect(events.splice(0).slice(3)).toEqual(['claimed 1,2', 'postpone'])
    expect(slices[0]()).toBe(true)
    expect(slices[0]()).toBe(false)
    expect(events).toEqual(['claimed 3,4', 'claimed 5', 'release', 'resume', 'unblock'])
  })

  test.each(ENDS)('asks no holder once %s', (_name, end) => {
    const opened = open()
    opened.claims.collect(opened.queue)
    end(opened)
    opened.time.step()
    expect([opened.events, opened.requests]).toEqual([['block', 'await holders'], []])
  })
})

describe('the messages of an ended session (CLAIM-2)', () => {
  function ended(): Opened {
    const opened = open()
    opened.claims.sessionEnded(opened.queue, B, HELD)
    expect(opened.events.splice(0)).toEqual(['await holders'])
    return opened
  }

  test.each([
    ['the queue has no exclusive holders', false, HELD, false],
    ['there are none', true, new Float64Array(0), false],
    ['the application has stopped', true, HELD, true],
  ])('are requeued without a question if %s', (_name, isExclusive, indexes, isStopped) => {
    const { events, requests, queue, claims } = open(isExclusive)
    if (isStopped) claims.stop()
    claims.sessionEnded(queue, B, indexes)
    expect([events, requests]).toEqual([[`requeue ${indexes}`], []])
  })

  test('stay with the node if it claims them, and the others are requeued', () => {
    const { time, log, events, requests, reply } = ended()
    time.advance(1_000)
    reply(claimOf(2, 3))
    time.advance(50)
    expect(events).toEqual(['claimed 2', 'requeue 1', 'resume'])
    expect([requests.length, time.pendingTimers, log.lines]).toEqual([1, 0, []])
  })

  test.each([
    [{ kind: 'timeout' }, true],
    [{ kind: 'leaderDown' }, false],
  ] as const)('are asked for again after %j, once the lane is open', (error, isOpen) => {
    const { time, events, requests, lane } = ended()
    lane.isOpen = isOpen
    requests[0]?.failed(error as Parameters<PendingRequest['failed']>[0])
    time.advance(100)
    lane.isOpen = true
    time.advance(100)
    expect([events, requests.length]).toEqual([[], 2])
  })

  test('are requeued after 20 s with a warning, and a late answer changes nothing (CLAIM-4)', () => {
    const { time, log, events, requests, reply } = ended()
    time.advance(19_999)
    expect(events).toEqual([])
    time.advance(1)
    requests[0]?.failed({ kind: 'timeout' } as Parameters<PendingRequest['failed']>[0])
    reply(claimOf(2))
    expect(events).toEqual(['requeue 1,2', 'resume'])
    const fields = { vhost: '/', queue: 'q', node: 'n@b' }
    expect(log.lines).toEqual([['warn', 'node did not report its unacknowledged messages: redelivering them', fields]])
  })

  test('are requeued without a warning once the node is down (CLAIM-4)', () => {
    const { time, log, events, declareDown } = ended()
    time.advance(19_999)
    declareDown(B)
    time.advance(1)
    expect([events, log.lines]).toEqual([['requeue 1,2', 'resume'], []])
  })

  test.each(ENDS)('are left alone once %s', (_name, end) => {
    const opened = ended()
    end(opened)
    opened.reply(claimOf(2))
    opened.time.advance(50)
    expect([opened.events, opened.time.pendingTimers]).toEqual([[], 0])
  })
})

describe('a node that is asked (CLAIM-3)', () => {
  test.each([
    ['its epoch', 0, 0, [claimOf(7)]],
    ['an epoch that it has not applied', 0, 1, undefined],
    ['a past epoch', 0, -1, []],
    ['a queue that it has not applied', 100, 0, undefined],
    ['a deleted queue', -1, 0, []],
  ])('about %s', (_name, uidOffset, epochOffset, answer) => {
    const { claims, fake } = open()
    const { uid, epoch } = fake.record
    expect(claims.answer((uid + uidOffset) as QueueUid, epoch + epochOffset)).toEqual(answer)
  })

  test('waits until the handle of the queue has the epoch too', () => {
    const { claims, fake } = open()
    const { uid, epoch } = fake.record
    fake.record = recordWith({ epoch: epoch - 1 }, fake.record)
    expect(claims.answer(uid, epoch)).toBeUndefined()
  })
})
