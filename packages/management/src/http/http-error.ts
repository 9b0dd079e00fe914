/** Error responses. A route throws them, and the API sends them. */
import type { Json, Problem } from '@warren/model'

export class HttpError extends Error {
  override readonly name = 'HttpError'
  readonly status: number
  /** Undefined for a response without a body. */
  readonly body: Json | undefined
  readonly headers: Readonly<Record<string, string>>
  /** Only the console receives these, so that programs get exactly RabbitMQ's body. */
  problems: readonly Problem[] = []
  /** Status 503 leaves the outcome of a change unknown, unless this is set. */
  isNotSubmitted = false

  constructor(status: number, body?: Json, headers: Readonly<Record<string, string>> = {}) {
    super(`HTTP ${status}`)
    this.status = status
    this.body = body
    this.headers = headers
  }

  /** Adds sentences for people to a reason that is meant for programs. An earlier explanation is kept. */
  explained(...problems: readonly Problem[]): this {
    if (this.problems.length === 0) this.problems = problems
    return this
  }
}

export function badRequest(reason: Json, error = 'bad_request'): HttpError {
  return new HttpError(400, { error, reason })
}

/** RabbitMQ escapes some error texts as HTML. */
export function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}

/** The route, or an object in the path, does not exist. */
export function notFound(): HttpError {
  return new HttpError(404, { error: 'Object Not Found', reason: 'Not Found' }).explained({
    text: 'The object does not exist. It may have been deleted or renamed.',
  })
}

/** Returns an object that the path names, or throws 404. */
export function existing<Value>(value: Value | undefined): Value {
  if (value === undefined) throw notFound()
  return value
}

/** A 404 with a specific reason. */
export function missing(reason: string): HttpError {
  return new HttpError(404, { error: 'not_found', reason })
}

/** RabbitMQ responds with 401, not 403, to an authenticated user who lacks a permission. */
export function notAuthorised(reason: string): HttpError {
  return new HttpError(401, { error: 'not_authorised', reason })
}

/** RabbitMQ's response does not say which permission is missing. */
export function accessRefused(): HttpError {
  return notAuthorised('Access refused.')
}

/** Status 503 for a request that has changed nothing. */
export function notSubmitted(reason: string, error = 'unavailable'): HttpError {
  const response = new HttpError(503, { error, reason })
  response.isNotSubmitted = true
  return response
}

export function unavailable(reason: string): HttpError {
  return new HttpError(503, { error: 'unavailable', reason })
}
