/** Asks all other reachable nodes for their usage of limits, and answers their questions. */

import { answerPeers, askPeer, jsonPayload, type MetadataAccess, type RequestType } from '@warren/cluster'
import { type NodeId, ok } from '@warren/kernel'

/** A node that does not answer within this time counts as using nothing, so that clients do not wait long. */
const ANSWER_MS = 1_000
const ITEMS = jsonPayload<readonly string[]>(
  (list) => Array.isArray(list) && list.every((item) => typeof item === 'string'),
)
/** A malformed question gets an empty answer. */
const QUESTION: typeof ITEMS = {
  encode: ITEMS.encode,
  decode: (payload) => {
    const items = ITEMS.decode(payload)
    return items.ok ? items : ok([])
  },
}
const COUNTS = jsonPayload<MemberAnswer['list']>((list) => Array.isArray(list) && list.every(isCounts))

export interface MemberAnswer {
  readonly node: NodeId
  /** The counts for each item of the question. Empty if the node's answer is missing or malformed. */
  readonly list: readonly (readonly number[])[]
}

/** `done` is called once, and during this call if there is no other node to ask. */
export function askUsage(
  { metadata, nodeId }: { readonly metadata: MetadataAccess; readonly nodeId: NodeId },
  name: string,
  question: readonly string[],
  done: (answers: readonly MemberAnswer[]) => void,
): void {
  const others = [...metadata.current.members()].filter(
    ({ id, running }) => running && id !== nodeId && metadata.reachable(id),
  )
  const answers: MemberAnswer[] = []
  if (others.length === 0) done(answers)
  for (const { id: node } of others) {
    askPeer(metadata, node, usageRequest(name), question, (answer) => {
      answers.push({ node, list: answer.ok ? answer.value : [] })
      if (answers.length === others.length) done(answers)
    })
  }
}

/** Registers this node's answer to the question `name`. `prepare` is called once, and `answerTo` for each item. */
export function answerUsage(
  metadata: MetadataAccess,
  name: string,
  answerTo: (item: string, from: NodeId) => readonly number[],
  prepare?: () => void,
): void {
  answerPeers(metadata, usageRequest(name), (items, respond, from) => {
    prepare?.()
    respond(ok(items.map((item) => answerTo(item, from))))
  })
}

function usageRequest(name: string): RequestType<readonly string[], MemberAnswer['list']> {
  return { name, question: QUESTION, answer: COUNTS, timeoutMs: ANSWER_MS }
}

function isCounts(item: unknown): item is readonly number[] {
  return Array.isArray(item) && item.every((count) => Number.isFinite(count) && count >= 0)
}
