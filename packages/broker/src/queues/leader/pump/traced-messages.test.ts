import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { TestSink } from '../../../../test-support/queue-cluster.ts'
import { A, recordWith } from '../../../../test-support/queue-fakes.ts'
import { MachineHost } from './machine-host.ts'

const SAMPLED = { headers: plainToTable({ traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01` }) }
const TRACED = recordWith({ settings: { traceSamplingRate: 1 } })

/** A host with a tracer, which has delivered one sampled message. */
async function deliveredUnder(record) {
  const {
    cluster,
    queue,
    node: { messageLog, directory },
  } = await ledQueue()
  const [spans, endings] = [[], []]
  const host = new MachineHost(
    queue,
    { forget() {} },
    {
      messageLog,
      turn: directory.turn,
      counts: directory.counts,
      clock: cluster.time,
      time: { wallMs: 0 },
      departureListeners: [],
      watchEndings: (_queue, _index, _position, ending) => endings.push(ending),
      tracer: {
        nowMs: () => 0,
        spanId: () => '3',
        remember: () => true,
        forget() {},
        finishSpan: (span) => spans.push(span),
      },
    },
  )
  const { machine } = host
  host.applyRules(record)

  cluster.publish(A, [queue], 'm', { properties: SAMPLED })
  machine.enqueue(queue.positionOf(queue.lastIndex), 32, 0)
  machine.addConsumer({ sink: new TestSink(), noAck: false, priority: 0, options: {} })
  host.beginSlice(Number.POSITIVE_INFINITY)
  machine.pump(10, 0)
  return {
    host,
    spans,
    endings,
    acknowledge: () => machine.settle(machine.lastIndex, 'ack', 0),
    outcomes: () => spans.flatMap(({ attributes }) => attributes['warren.outcome'] ?? []),
  }
}

test.each([
  ['acknowledged', (host) => host.applyRules(TRACED)],
  ['not traced any more', (host) => host.applyRules(recordWith())],
  ['deleted', (host) => host.close('deleted')],
])('a delivery span ends once, as "%s"', async (outcome, change) => {
  const { host, acknowledge, outcomes, endings } = await deliveredUnder(TRACED)

  change(host)
  acknowledge()

  expect(outcomes()).toEqual([outcome])
  expect(endings).toEqual(['acknowledged'])
})

test('a queue without a sampling rate creates no span', async () => {
  const { acknowledge, spans } = await deliveredUnder(recordWith())

  acknowledge()

  expect(spans).toEqual([])
})
