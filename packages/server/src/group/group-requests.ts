/** Combines the responses of several additional nodes. */
import { once } from 'node:events'
import { ok, type Result } from '@warren/kernel'
import { isJsonObject } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { EXIT_UNAVAILABLE } from '../node/start-error.ts'
import type { GroupRequest, GroupResponse } from './group-messages.ts'
import type { NodeProcess } from './node-process.ts'

/** Ignores the failure of a node that is stopping. */
export async function askAll(
  nodes: readonly NodeProcess[],
  request: GroupRequest,
  timeoutMs?: number,
): Promise<Result<readonly string[], string>> {
  const answers = await Promise.all(nodes.map(async (node) => ({ node, response: await node.ask(request, timeoutMs) })))
  const values: string[] = []
  for (const { node, response } of answers) {
    if (response.ok) values.push(response.value)
    else if (!node.isStopping) return response
  }
  return ok(values)
}

/** `others` has the warnings of each additional node, in lines. */
export function groupReply(own: ControlReply, others: Result<readonly string[], string>): ControlReply {
  if (own.kind !== 'ok') return own
  if (!others.ok) {
    const text = `Error:\nThe command has not succeeded on all nodes of the group: ${others.error}`
    return { kind: 'error', exitCode: EXIT_UNAVAILABLE, text }
  }
  const added = others.value.flatMap((lines) => (lines === '' ? [] : lines.split('\n')))
  if (added.length === 0) return own
  const warnings = [...new Set([...warningsOf(own), ...added])]
  return { kind: 'ok', value: { ...(isJsonObject(own.value) && own.value), warnings } }
}

export function warningsOf({ value }: Extract<ControlReply, { kind: 'ok' }>): readonly string[] {
  return isJsonObject(value) && Array.isArray(value['warnings']) ? value['warnings'].map(String) : []
}

/** Rejects at the first failure, or when `signal` is aborted. */
export async function allSucceed(responses: readonly Promise<GroupResponse>[], signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  const over = new AbortController()
  const checked = responses.map(async (pending) => {
    const response = await pending
    if (!response.ok) throw new Error(response.error)
  })
  await Promise.race([Promise.all(checked), once(signal, 'abort', { signal: over.signal })]).finally(() => over.abort())
  signal.throwIfAborted()
}
