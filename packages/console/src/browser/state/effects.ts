/** Dry runs, and requests that carry the effects which the user has confirmed. The broker computes the effects. */
import type { Effects } from '@warren/operations/types'
import type { ApiRequest } from '../text/shell.ts'
import { ApiError, callApi } from './api.ts'

export type Attempt =
  | { readonly kind: 'done'; readonly answer: unknown }
  /** Nothing was changed, because the action would now exceed its confirmation. */
  | { readonly kind: 'refused'; readonly effects: Effects }

export function dryRunPath(path: string): string {
  return path.replace('api/', 'api/dry-run/')
}

/** Rejects with ApiError, as the request itself would. */
export function dryRun({ method, path, body }: ApiRequest): Promise<Effects> {
  return callApi<Effects>(dryRunPath(path), { method, body })
}

/** Rejects with ApiError for any other failure. */
export async function sendConfirmed(
  { method, path, body }: ApiRequest,
  { confirmation }: Effects,
  ownHeaders: Readonly<Record<string, string>> = {},
): Promise<Attempt> {
  const headers = { ...ownHeaders, 'x-warren-confirmation': confirmation }
  try {
    return { kind: 'done', answer: await callApi(path.replace('api/', 'api/confirmed/'), { method, body, headers }) }
  } catch (error) {
    if (error instanceof ApiError && error.effects !== undefined) return { kind: 'refused', effects: error.effects }
    throw error
  }
}

/** Whether the effects cannot be undone, so that the user must type to confirm them. */
export function isGrave({ totals, access, connections, objects, unknown }: Effects): boolean {
  return totals.lost > 0 || [objects, access, connections, unknown].some((list) => list.length > 0)
}
