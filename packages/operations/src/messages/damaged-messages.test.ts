import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { definedNode, inOther, queue, recordOf } from '../../test-support/defined-node.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { listDamagedOfQueue } from './damaged-messages.ts'

test('the damaged messages of a queue exclude those of other queues and vhosts', async () => {
  const place = definedNode({ queues: [queue('q'), queue('r'), inOther(queue('q'))] })
  place.app.ledQueues = () =>
    Array.from(place.app.metadata.queues(), (record) => ({ record, lost: [{ first: 4, count: 2 }] }))

  expect(await runOnQueue(place, listDamagedOfQueue, recordOf(place, 'q'), {})).toEqual(
    ok([{ vhost: '/', queue: 'q', index: 4, messages: 2 }]),
  )
})
