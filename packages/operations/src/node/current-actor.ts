/** Names the operator whose request is running, so that every change below an entry point is attributed to it. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Actor } from '@warren/model'

interface OperatorRequest {
  actor: Actor | undefined
  isRefusalRecorded: boolean
}

const CURRENT = new AsyncLocalStorage<OperatorRequest>()

/** Timers that `work` starts inherit its context, for example those of `start_app`. So the actor ends with the request. */
export async function actAs<Value>(actor: Actor, work: () => Promise<Value>): Promise<Value> {
  const request: OperatorRequest = { actor, isRefusalRecorded: false }
  try {
    return await CURRENT.run(request, work)
  } finally {
    request.actor = undefined
  }
}

/** Undefined for the node's own work. */
export function currentActor(): Actor | undefined {
  return CURRENT.getStore()?.actor
}

/** The history has an entry for a refusal of the current request, so its entry point must not add another. */
export function markRefusalRecorded(): void {
  const request = CURRENT.getStore()
  if (request !== undefined) request.isRefusalRecorded = true
}

export function isRefusalRecorded(): boolean {
  return CURRENT.getStore()?.isRefusalRecorded === true
}
