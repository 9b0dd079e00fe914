/** Calls to the HTTP API of the node that served the page. */
import type { Effects, Problem } from '@warren/operations/types'
import { exactText, parseExact } from '../text/exact-json.ts'
import { noticeVersion } from './own-version.ts'

export class ApiError extends Error {
  override readonly name = 'ApiError'
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number
  /** The node responded but could not reach another node. */
  readonly isPeerFailure: boolean
  /** The sentences of `message`, each with the field that it concerns. */
  readonly problems: readonly Problem[]
  /** The present effects, if the request was refused because they exceed its confirmation. */
  effects: Effects | undefined = undefined

  constructor(
    status: number,
    reason: string,
    isPeerFailure = false,
    problems: readonly Problem[] = [{ text: reason }],
  ) {
    super(problems.map(({ text }) => text).join(' '))
    this.problems = problems
    this.status = status
    this.isPeerFailure = isPeerFailure
  }
}

interface RequestOptions {
  readonly method?: 'GET' | 'PUT' | 'POST' | 'DELETE'
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>
  /** Sent as JSON. A `Blob` is sent as it is. */
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
  /** Preserves the full precision of numbers. */
  readonly isExact?: boolean
  readonly signal?: AbortSignal
}

/** The node requires this header with a session cookie. It also suppresses the browser's password prompt. */
const OWN_NAME = 'x-warren-console'
const OWN_HEADER = { [OWN_NAME]: '1' }
const TIMEOUT_MS = 60_000
const onSignedOut = new Set<() => void>()
const onAccessChanged = new Set<() => void>()
/** Changes with the user, their tags and their permissions. */
let accessDigest: string | undefined

/** Registers a callback for requests that fail because there is no valid session. */
export function whenSignedOut(callback: () => void): void {
  onSignedOut.add(callback)
}

/** Registers a callback for a change of the user, their tags or their permissions, also by another tab or user. */
export function whenAccessChanged(callback: () => void): void {
  onAccessChanged.add(callback)
}

function noticeAccess(digest: string | null): void {
  if (digest === null) return
  const hasChanged = accessDigest !== undefined && digest !== accessDigest
  accessDigest = digest
  if (hasChanged) for (const callback of onAccessChanged) callback()
}

/** Builds a path such as `api/queues/%2F/tasks`. It is relative, because the console may be served under a prefix. */
export function apiPath(...parts: readonly string[]): string {
  if (!parts.some((part) => part === '.' || part === '..')) return `api/${parts.map(encodeURIComponent).join('/')}`
  // Browsers resolve these two segments even when they are percent-encoded. The node removes the two extra dots.
  const escaped = parts.map((part) => (/^\.+$/.test(part) ? `${part}..` : encodeURIComponent(part)))
  return `api/${escaped.join('/')}?escaped_dots=true`
}

export function withQuery(path: string, query: RequestOptions['query'] = {}): string {
  const given = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${encodeURIComponent(value)}`],
  )
  return given.length === 0 ? path : `${path}${path.includes('?') ? '&' : '?'}${given.join('&')}`
}

/** Sends a request and parses the JSON response, or returns undefined if it is empty. Rejects with ApiError. */
export async function callApi<Value>(path: string, options: RequestOptions = {}): Promise<Value> {
  const { method = 'GET', query, body, headers, isExact = false, signal } = options
  const timeout = AbortSignal.timeout(TIMEOUT_MS)
  const failed = (error: unknown): never => {
    throw signal?.aborted === true ? error : new ApiError(0, 'The node is not responding.')
  }
  const response = await fetch(withQuery(path, query), {
    method,
    headers: { ...OWN_HEADER, ...headers },
    signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
    ...(body === undefined ? {} : { body: body instanceof Blob ? body : exactText(body) }),
  }).catch(failed)
  noticeVersion(response.headers.get(OWN_NAME))
  noticeAccess(response.headers.get('x-warren-access'))
  // Only the body of a 401 response distinguishes a missing permission from the end of the session.
  const text = await response.text().catch(failed)
  if (!response.ok) throw refusal(response.status, text)
  // A response that is not JSON comes from a proxy or an error page.
  try {
    return (text === '' ? undefined : isExact ? parseExact(text) : JSON.parse(text)) as Value
  } catch {
    throw new ApiError(0, 'The response is not valid JSON. A proxy may have answered instead of the node.')
  }
}

/** Fetches binary content. Rejects with ApiError. */
export async function fetchBytes(path: string): Promise<Uint8Array> {
  const response = await fetch(path, { headers: OWN_HEADER, signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() => {
    throw new ApiError(0, 'The node is not responding.')
  })
  if (!response.ok) throw refusal(response.status, await response.text())
  return new Uint8Array(await response.arrayBuffer())
}

function refusal(status: number, text: string): ApiError {
  let reason: unknown = ''
  let kind: unknown = ''
  let problems: readonly Problem[] | undefined
  let effects: Effects | undefined
  try {
    const answer = JSON.parse(text) as {
      readonly error?: unknown
      readonly reason?: unknown
      readonly detail?: unknown
      readonly problems?: readonly Problem[]
      readonly effects?: Effects
    }
    reason = answer.detail ?? answer.reason ?? answer.error
    kind = answer.error
    problems = answer.detail === undefined ? answer.problems : undefined
    effects = answer.effects
  } catch {
    reason = text.slice(0, 300)
  }
  if (status === 401 && kind !== 'not_authorised') for (const callback of onSignedOut) callback()
  const words = typeof reason === 'string' ? reason : JSON.stringify(reason)
  const isPeerFailure = kind === 'unavailable' && !/ on this node$/.test(words ?? '')
  const error = new ApiError(
    status,
    words === '' || words === undefined ? `The node returned HTTP ${status}.` : words,
    isPeerFailure,
    problems,
  )
  return Object.assign(error, { effects })
}

export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

export function problemsOf(error: unknown): readonly Problem[] {
  return error instanceof ApiError ? error.problems : [{ text: reasonOf(error) }]
}
