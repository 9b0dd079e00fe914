import { expect, test } from 'vitest'
import { BacklogCount } from './backlog-count.ts'
import { BODY_BYTES } from './sites.ts'

test('neither a probe nor a surplus in another queue hides one lost message', () => {
  const backlog = new BacklogCount(new Map(Object.entries({ whole: 1, short: 2, long: 1 })))
  for (const queue of ['whole', 'short', 'long', 'long']) backlog.received(queue, Buffer.alloc(BODY_BYTES))
  backlog.received('short', Buffer.from('probe'))

  expect(backlog.differences()).toEqual(['short: 1 of 2 messages', 'long: 2 of 1 messages'])
})
