/** A question about limits to every other node that is there, and what those say that answer in time. */

import type { MetadataAccess } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import { parseJson } from '@warren/model'

/** A node that does not answer for so long has nothing, as if it had died: clients do not wait for long. */
const ANSWER_MS = 1_000

export interface MemberAnswer {
  readonly node: NodeId
  /** Empty for one that does not say, or is of a version that cannot. */
  readonly list: readonly unknown[]
}

/** `done` is called once, during the call when there is nobody to ask. */
export function askMembers(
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
        answers.push({ node, list: response.ok ? parseList(response.value) : [] })
        if (answers.length === others.length) done(answers)
      },
      ANSWER_MS,
    )
  }
}

/** Has this node answer such questions, item by item. */
export function answerMembers(
  metadata: MetadataAccess,
  name: string,
  answerTo: (item: string, from: NodeId) => readonly number[],
): void {
  metadata.handle(name, (from, payload, answer) => {
    const answers = parseList(payload).map((item) => answerTo(String(item), from))
    answer({ ok: true, value: Buffer.from(JSON.stringify(answers)) })
  })
}

function parseList(payload: Uint8Array): readonly unknown[] {
  const list = parseJson(Buffer.from(payload).toString())
  return Array.isArray(list) ? list : []
}
