import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { peerOf, ScriptedNode, UNAVAILABLE } from '../../test-support/scripted-node.ts'
import { JOIN, LEAVE, MEMBERSHIP } from '../protocol/membership-messages.ts'
import { askMembers, forgetMember, joinCluster, leaveCluster } from './membership-client.ts'

const MALFORMED = { kind: 'nonsense' }

function requesting(request, site) {
  const node = new ScriptedNode({ self: { site } })
  const results = []
  request({ ...node.host, id: 'a', formerId: 'old', seed: peerOf('b'), contacts: node.host.peers() }, (result) =>
    results.push(result),
  )
  return { node, results }
}

test.each(['refused', 'timeout'])('a join fails with the error %s of its request', (kind) => {
  const { node, results } = requesting(joinCluster, 'west')
  node.respond(JOIN, fail({ kind, text: 'why' }))

  expect(results).toMatchObject([fail({ kind })])
})

test.each([
  ['no response', undefined],
  ['a malformed response', MALFORMED],
  ['a temporary refusal', UNAVAILABLE.error],
])('a reset asks the next contact after %s', (_, answer) => {
  const { node } = requesting(leaveCluster)
  node.answer(LEAVE, answer)

  expect(node.asked(LEAVE)).toEqual(['c'])
})

const forget = (host, done) => forgetMember(host, 'c', done)

test.each([
  ['a join with a malformed response', 'unavailable', joinCluster, JOIN, MALFORMED],
  [
    'a reset of the only disc node',
    'leaveRefused',
    leaveCluster,
    LEAVE,
    { kind: 'refused', refusal: { kind: 'onlyDiscNode' } },
  ],
  ['a listing without a response', 'timeout', askMembers, MEMBERSHIP, undefined],
  ['a listing with a malformed response', 'unavailable', askMembers, MEMBERSHIP, MALFORMED],
  ['a listing by a non-member', 'notMember', askMembers, MEMBERSHIP, { kind: 'stranger', members: [] }],
  ['a removal without a response', 'unavailable', forget, LEAVE, undefined],
  ['a removal without a quorum', 'unavailable', forget, LEAVE, UNAVAILABLE.error],
])('%s fails as %s', (_, kind, request, type, answer) => {
  const { node, results } = requesting(request)
  node.answer(type, answer)

  expect(results).toMatchObject([fail({ kind })])
})
