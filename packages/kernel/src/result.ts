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

/**
 * The message of anything that was thrown. Errors are recognised with `Error.isError`, because in the sandbox of a test
 * runner such as Jest, those of Node.js are not instances of the sandbox's `Error`.
 */
export function errorMessage(error: unknown): string {
  if (!Error.isError(error)) return String(error)
  // When every address of a host refuses the connection, the error has no message of its own.
  if (error.message === '' && 'errors' in error && Array.isArray(error.errors))
    return error.errors.map(errorMessage).join(', ')
  return error.message
}

/** The code of a system error, such as `ENOENT`. */
export function errorCode(error: unknown): string | undefined {
  return Error.isError(error) && 'code' in error && typeof error.code === 'string' ? error.code : undefined
}
