/** Names the operator whose request is running, so that every change below an entry point is attributed to it. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Actor } from '@warren/model'

const CURRENT = new AsyncLocalStorage<{ actor: Actor | undefined }>()

/** Timers that `work` starts inherit its context, for example those of `start_app`. So the actor ends with the request. */
export async function actAs<Value>(actor: Actor, work: () => Promise<Value>): Promise<Value> {
  const request: { actor: Actor | undefined } = { actor }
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
