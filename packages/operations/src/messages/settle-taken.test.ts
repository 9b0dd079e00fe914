import { ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { addPeer, asAnn, definedNode, disconnectPeer, failure } from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { requeueTaken, settleTaken, TAKEN_MAX } from './settle-taken.ts'

const { schema, toInput } = settleTaken.route.body
const tags = (length) => Array.from({ length }, (_, index) => index + 1)

test.each([
  ['"all" once', { ack: 'all', reject: [1] }, true],
  ['"all" twice', { ack: 'all', reject: 'all' }, false],
  ['a full batch', { ack: tags(TAKEN_MAX) }, true],
  ['too many tags', { ack: tags(TAKEN_MAX + 1) }, false],
  ['a fraction', { ack: [1.5] }, false],
  ['another word', { ack: 'some' }, false],
])('a body with %s is validated', (_what, body, isValid) => {
  expect(schema.safeParse(body).success).toBe(isValid)
})

test('only an empty body acknowledges all messages', () => {
  expect(toInput({})).toEqual(ok({ answer: { ack: 'all', requeue: [], reject: [] } }))
  expect(toInput({ reject: [1] })).toEqual(ok({ answer: { ack: [], requeue: [], reject: [1] } }))
})

test.each([
  [{ left: 0 }, ok({ left: 0 })],
  [null, failure('missing')],
  [{ refusal: 'unknown tag' }, failure('invalid', 'unknown tag')],
])('the node that the token names settles the batch, with the answer %j', async (answer, outcome) => {
  const place = definedNode()
  const { taken } = addPeer(place).app
  taken.settle = vi.fn(async () => answer)

  expect(await runAction(asAnn(place), requeueTaken, { token: 'abc.rabbit@b' })).toEqual(outcome)
  expect(taken.settle).toHaveBeenCalledWith('abc.rabbit@b', 'ann', { ack: [], requeue: 'all', reject: [] })
})

test.each([
  ['abc.rabbit@b', 'unavailable'],
  ['abc.rabbit@unknown', 'missing'],
])('without an answer, the token %s is %s', async (token, kind) => {
  const place = definedNode()
  addPeer(place)
  disconnectPeer(place)

  expect(await runAction(asAnn(place), requeueTaken, { token })).toEqual(failure(kind))
})
