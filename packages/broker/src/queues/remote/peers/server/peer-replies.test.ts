import { contentFrontEnd } from '@warren/codec'
import { expect, test } from 'vitest'
import { contentOf } from '../../../../../test-support/queue-fakes.ts'
import { RecordedLane, record, u8, u32, u64 } from '../../../../../test-support/wire-records.ts'
import { KIND_GOT_REPLY } from '../../../records/wire/peer-codec.ts'
import { PeerReplies } from './peer-replies.ts'

test('the reply to a get has the changed headers in place of the stored ones', () => {
  const lane = new RecordedLane()
  const [source, changed] = [contentOf(), contentOf({ added: 1 })]
  const front = changed.subarray(0, contentFrontEnd(changed, 0))
  const got = { index: 5, remaining: 9, source, contentStart: 0, contentEnd: source.length, front }
  new PeerReplies(lane, lane.scheduleFlush).got(33, 7, undefined, got)

  expect(lane.sent()).toEqual([record(KIND_GOT_REPLY, u32(33), u64(7), u8(0), u8(1), u64(5), u32(9), changed)])
})

test('a get is not answered after its session has ended', () => {
  const lane = new RecordedLane()
  const replies = new PeerReplies(lane, lane.scheduleFlush)
  replies.close()
  replies.got(33, 7, undefined, undefined)

  expect(lane.sent()).toEqual([])
})
