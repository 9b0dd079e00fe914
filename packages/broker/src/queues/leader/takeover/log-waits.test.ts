import { expect, test } from 'vitest'
import { SinglePublish } from '../../../confirm-parts.ts'
import { alsoLoggedFor, LogWaits, NO_QUEUE } from './log-waits.ts'

const [MOVED, STAYING, CLASSIC] = [{ uid: 1, mirrors: {} }, { uid: 2, mirrors: {} }, { uid: 3 }]

function record(epoch, [...syncSet]) {
  const parted = ['a', 'b', 'c'].filter((node) => !syncSet.includes(node))
  return { uid: 1, epoch, syncSet, parted, mirrors: [...syncSet.slice(1), ...parted], settings: { type: 'quorum' } }
}

const CASES = [
  ['its queue has moved to a majority', true, [MOVED], 'abc', record(2, 'bc')],
  ['only a minority has it', false, [MOVED], 'ab', record(2, 'b')],
  ['a new member may lack it', false, [MOVED], 'ab', record(2, 'bc')],
  ['an epoch lies in between', false, [MOVED], 'abc', record(3, 'bc')],
  ['it has two replicated queues', false, [MOVED, STAYING], 'abc', record(2, 'bc')],
  ['it also has an unreplicated queue', undefined, [CLASSIC, MOVED], 'abc', record(2, 'bc')],
  ['its queue stays', undefined, [STAYING], 'abc', record(2, 'bc')],
]

/** Returns the outcomes of an unsynced publish after the move, and after the next sync. */
function outcomesOf(queues, syncSet, after, isHung) {
  const waits = new LogWaits()
  const outcomes = []
  const tracker = new SinglePublish((isSafe) => outcomes.push(isSafe))
  tracker.expect(0, 1)
  waits.add(1, new SinglePublish(() => {}), 0, MOVED.uid)
  waits.add(2, tracker, 0, queues.reduce(alsoLoggedFor, NO_QUEUE))
  waits.settle(1)

  waits.moved(record(1, syncSet), after, 2)
  waits.releaseMoved(false) // LOGWAIT-3: a disk can be slow before it hangs.
  if (isHung) waits.releaseMoved(true)
  const afterMove = [...outcomes]

  waits.settle(2)
  return { afterMove, afterSync: outcomes }
}

test.each(CASES)('if %s, a publish on a hung disk is safe: %s (LOGWAIT-1, LOGWAIT-2)', (_, expected, ...input) => {
  const { afterMove, afterSync } = outcomesOf(...input, true)
  expect(afterMove[0]).toBe(expected)
  expect(afterSync).toEqual([expected ?? true])
})

test.each(CASES)('if %s, a publish on a slow node is not nacked (LOGWAIT-2)', (_, isSafe, ...input) => {
  const { afterMove, afterSync } = outcomesOf(...input, false)
  expect(afterMove).toEqual(isSafe === true ? [true] : [])
  expect(afterSync).toEqual([true])
})
