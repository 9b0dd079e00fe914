import { expect, test } from 'vitest'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import { currentCluster, currentNodeUp, hare, mole, nodeDown, vole } from '../metadata.arbitrary.ts'
import { MARKER_PROPOSER } from './proposer-sessions.ts'

test("MARKER-1: a member's last index outlasts its restart, and ends with its removal", () => {
  const replica = currentCluster([hare, mole, vole])
  const mark = (floor, markedNodes) => {
    const marker = { proposer: MARKER_PROPOSER, sequence: 0, floor, command: nodeDown(hare, 0), markedNodes }
    replica.index += 1
    replica.metadata.apply(replica.index, decodeProposal(encodeProposal(marker)).value)
  }
  const indexes = () => [hare, mole, vole].map((node) => replica.metadata.markedIndexOf(node))

  mark(4, [hare, mole])
  mark(5, [hare])
  replica.do(currentNodeUp(mole, 2))
  expect(indexes()).toEqual([5, 4, 0])

  replica.do({ kind: 'removeMember', id: mole })
  mark(6, [hare, mole])
  expect(indexes()).toEqual([6, 0, 0])
})
