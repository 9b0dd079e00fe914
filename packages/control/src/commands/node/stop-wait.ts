/**
 * The wait until a node is safe to stop. A stop hook cannot tell a rolling restart from a stop of the whole cluster, in
 * which the nodes would wait for each other until the timeout. `--unless-all-stop` therefore ends the wait once no node
 * remains to take over: each other member is unreachable, in maintenance mode, or in such a wait itself.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { ok } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import { defineAction, runOnNode } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, DONE, flagOption, waitUntil } from '../../adapter/command.ts'
import type { Failure } from '../../adapter/failures.ts'

const AWAIT_SECONDS = 120
/** Each round sends a request to every other member. */
const ASK_INTERVAL_MS = 500

export const isWaitingToStop = defineAction({
  name: 'isWaitingToStop',
  summary: 'Report whether a node is waiting until it is safe to stop',
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  run: ({ app }) => ok(app.stopWaits > 0),
})

export async function awaitSafeStop(
  context: AppContext,
  isSafe: () => Promise<boolean>,
  timeout: Failure,
): Promise<ControlReply> {
  const { app, log, request } = context
  if (!flagOption(request, 'unless-all-stop')) return waitUntil(context, AWAIT_SECONDS, isSafe, timeout)

  let isWaiting = true
  let allStop = false
  const watchOthers = async (): Promise<void> => {
    while (isWaiting && !allStop) {
      allStop = await allOthersStop(context)
      await sleep(ASK_INTERVAL_MS, undefined, { ref: false })
    }
  }
  app.stopWaits += 1
  void watchOthers()
  try {
    const reply = await waitUntil(context, AWAIT_SECONDS, () => allStop || isSafe(), timeout)
    if (reply === DONE && !(await isSafe()))
      log.warn('wait for a safe stop ended: all other nodes are down or stopping')
    return reply
  } finally {
    isWaiting = false
    app.stopWaits -= 1
  }
}

/** A reachable member that does not respond may be starting, so it counts as staying. */
async function allOthersStop(context: AppContext): Promise<boolean> {
  const { app, node } = context
  const { reaches } = app.view()
  const isStopping = async ({ id, name, running, isDraining }: MemberRecord): Promise<boolean> => {
    if (id === node.id || !reaches.includes(name) || (running && isDraining)) return true
    const answer = await runOnNode(context, isWaitingToStop, id, {})
    return answer.ok && answer.value
  }
  // The stop hook of a node group runs on its first node.
  const firstNodes = [...app.metadata.members()].filter(({ firstNode }) => firstNode === undefined)
  return (await Promise.all(firstNodes.map(isStopping))).every(Boolean)
}
