/**
 * A dry run and a confirmed request have the method, path and body of the plain request, below a prefix of their own. An
 * older node answers such a path with 404, whereas it would ignore a query parameter or header and run the action.
 */
import type { IncomingMessage } from 'node:http'
import type { Intent } from '@warren/operations'
import { badRequest } from '../http/http-error.ts'

export const CONFIRMATION_HEADER = 'x-warren-confirmation'

/** `path` is below `/api`, and is returned without the prefix. Throws HttpError. */
export function intentOf(
  path: string,
  { headers, method }: Pick<IncomingMessage, 'headers' | 'method'>,
): { readonly intent: Intent; readonly path: string } {
  const [, prefix, plain = path] = /^\/(dry-run|confirmed)(\/.*)$/.exec(path) ?? []
  // A browser's preflight request lacks the header, and runs nothing.
  if (method === 'OPTIONS') return { intent: { kind: 'dryRun' }, path: plain }
  const confirmation = headers[CONFIRMATION_HEADER]
  if (prefix === 'confirmed' && typeof confirmation === 'string') {
    return { intent: { kind: 'confirmed', confirmation }, path: plain }
  }
  if (prefix === 'confirmed' || confirmation !== undefined) {
    throw badRequest(`a confirmed request needs both the header ${CONFIRMATION_HEADER} and a path below /api/confirmed`)
  }
  return { intent: { kind: prefix === undefined ? 'run' : 'dryRun' }, path: plain }
}
