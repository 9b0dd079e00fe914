/** The registry of operator actions, and this node's answers to the actions that other nodes forward to it. */
import type { Json } from '@warren/model'
import * as declared from './actions.ts'
import type { NodeControl } from './node/node-control.ts'
import type { AnyAction } from './registry/action.ts'
import { answerQuery } from './registry/run-action.ts'

export const ACTIONS: readonly AnyAction[] = Object.values<unknown>(declared).filter(
  (value): value is AnyAction => typeof value === 'object' && value !== null && 'runsOn' in value,
)

/** `others` are the actions of packages above this one. Rejects if the application is not running. */
export async function answerPeer(node: NodeControl, query: Json, others: readonly AnyAction[] = []): Promise<Json> {
  const app = node.app()
  if (app === undefined) throw new Error(`the application on node ${node.name} is not running`)
  return answerQuery({ node, app }, [...ACTIONS, ...others], query)
}
