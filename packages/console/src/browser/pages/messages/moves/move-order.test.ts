import { expect, test } from 'vitest'
import { messageFilterOf } from '../../../text/message-filter.ts'
import { type MoveDraft, type MoveSource, moveOrder } from './move-order.ts'

const draft: MoveDraft = {
  which: 'found',
  first: '',
  target: 'exchange',
  place: 'x',
  key: 'k',
  rate: '5',
  isCopy: true,
}
const source: MoveSource = {
  queue: { vhost: '/', name: 'q' },
  selected: [],
  wanted: messageFilterOf({ header: 'a=b=c' }),
  purpose: { kind: 'move', verb: 'Move', owner: 'q' },
}

test('a move is the same for the API and for ctl', () => {
  const { body, ctl, problem } = moveOrder(source, draft)
  const select = { found: { headers: { a: 'b=c' } } }
  expect(body).toEqual({ select, to: { exchange: 'x', routing_key: 'k' }, copy: true, rate: 5 })
  expect(ctl.join(' ')).toBe('move_messages -p / q --to-exchange x --to-key k --header a=b=c --copy --rate 5')
  expect(problem).toBeUndefined()
})

test('an empty search or selection does not select all messages', () => {
  expect(moveOrder({ ...source, wanted: messageFilterOf({}) }, draft).problem).toBe('Enter a search first.')
  expect(moveOrder(source, { ...draft, which: 'selected' }).problem).toBe('Select at least one message.')
})
