import type { MessageMover } from '@warren/broker'
import type { QueueRecord } from '@warren/model'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { AppControl } from '../node/node-control.ts'
import { MoveJob } from './move-job.ts'
import type { MoveOrder } from './move-order.ts'

const MESSAGES = 10_000

test('the search for the first match does not wait for a timer after each message that is read from disk', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const mover: Pick<MessageMover, 'hasCapacity' | 'move'> = {
    hasCapacity: () => true,
    move: ({ index, done }) => {
      if (index === MESSAGES) done('moved')
      else setImmediate(() => done('skipped'))
    },
  }
  const near = (from: number, isBackwards: boolean): number[] => [isBackwards ? MESSAGES : from]
  const app = { leaderQueue: () => ({ mover }), messages: () => ({ near }) } as unknown as AppControl
  const select = { kind: 'first', count: 1, filter: { contains: 'bob' } }
  const order = { select, to: { kind: 'nowhere' }, isCopy: false } as MoveOrder
  const job = new MoveJob(app, {} as QueueRecord, order, { id: '1', total: 1 })
  await job.run()
  expect(job.facts).toMatchObject({ state: 'done', done: 1 })
})
