/** Expected outcomes are values, so that deterministic code can return and replicate them. */
type Ok<T> = { readonly ok: true; readonly value: T }
export type Failure<E> = { readonly ok: false; readonly error: E }
export type Result<T, E> = Ok<T> | Failure<E>

export function ok<T>(value: T): Ok<T> {
  return { ok: true, value }
}

export function fail<E>(error: E): Failure<E> {
  return { ok: false, error }
}

/** The message of anything that was thrown. */
export function errorMessage(error: unknown): string {
  // When every address of a host refuses the connection, Node's error has no message of its own.
  if (error instanceof AggregateError && error.message === '') return error.errors.map(errorMessage).join(', ')
  return error instanceof Error ? error.message : String(error)
}
