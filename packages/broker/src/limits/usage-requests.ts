/** Asks all other reachable nodes for their usage of limits, and answers their questions. */

import type { MetadataAccess } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import { parseJson } from '@warren/model'

/** A node that does not answer within this time counts as using nothing, so that clients do not wait long. */
const ANSWER_MS = 1_000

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
  const others = [...metadata.metadata.members()].filter(
    ({ id, running }) => running && id !== nodeId && metadata.reachable(id),
  )
  const answers: MemberAnswer[] = []
  if (others.length === 0) done(answers)
  const payload = Buffer.from(JSON.stringify(question))
  for (const { id: node } of others) {
    metadata.request(
      node,
      name,
      payload,
      (response) => {
        answers.push({ node, list: response.ok ? parseList(response.value, isCounts) : [] })
        if (answers.length === others.length) done(answers)
      },
      ANSWER_MS,
    )
  }
}

/** Registers this node's answer to the question `name`. `answerTo` is called for each item. */
export function answerUsage(
  metadata: MetadataAccess,
  name: string,
  answerTo: (item: string, from: NodeId) => readonly number[],
): void {
  metadata.handle(name, (from, payload, answer) => {
    const answers = parseList(payload, (item) => typeof item === 'string').map((item) => answerTo(item, from))
    answer({ ok: true, value: Buffer.from(JSON.stringify(answers)) })
  })
}

/** Empty unless the payload is a JSON array of valid items. */
function parseList<Item>(payload: Uint8Array, isItem: (item: unknown) => item is Item): readonly Item[] {
  const list = parseJson(Buffer.from(payload).toString())
  return Array.isArray(list) && list.every(isItem) ? list : []
}

function isCounts(item: unknown): item is readonly number[] {
  return Array.isArray(item) && item.every((count) => Number.isFinite(count) && count >= 0)
}
