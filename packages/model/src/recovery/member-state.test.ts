import { expect, test } from 'vitest'
import { addStandby, nodeUnreachable, startLineage, wren } from '../builders.arbitrary.ts'
import { addMember, currentCluster, currentNodeUp, hare, mole, nodeDown } from '../metadata.arbitrary.ts'
import { isMemberAbsent, isMemberLive, mayMemberReturn, memberState } from './member-state.ts'

test('the commands about a member lead through its states', () => {
  const replica = currentCluster([hare])
  const steps = [
    [addMember(mole), mole, 'joined', [isMemberAbsent]],
    [currentNodeUp(mole, 1), mole, 'running', [isMemberLive]],
    [nodeUnreachable(mole), mole, 'unreachable', [isMemberLive, mayMemberReturn, isMemberAbsent]],
    [{ kind: 'nodeReturned', node: mole, incarnation: 1, returns: 0 }, mole, 'running', [isMemberLive]],
    [nodeDown(mole, 1), mole, 'down', [isMemberAbsent]],
    [{ kind: 'removeMember', id: mole }, mole, 'removed', []],
    [addStandby(wren), wren, 'standby', []],
    [startLineage(wren, { promotesSite: true }), hare, 'missedPromotion', []],
  ]

  for (const [command, node, state, expected] of steps) {
    replica.do(command)
    const member = replica.metadata.member(node)
    expect(memberState(member)).toBe(state)
    const holding = [isMemberLive, mayMemberReturn, isMemberAbsent].filter((question) => question(member))
    expect(holding, state).toEqual(expected)
  }
})
