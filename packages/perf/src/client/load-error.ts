/** An error that ends a run and is shown as one line: a refusal, a lost connection or a timeout. */
export class LoadError extends Error {
  override readonly name = 'LoadError'
  /** The broker's reply code, or 0. */
  readonly replyCode: number

  constructor(text: string, replyCode = 0) {
    super(text)
    this.replyCode = replyCode
  }
}

/** Describes common socket errors without the error code and system call. */
export function socketErrorText(error: Error): string {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : ''
  switch (code) {
    case 'ECONNREFUSED':
      return 'connection refused: is the broker running, and is the port right?'
    case 'ECONNRESET':
    case 'EPIPE':
      return 'the broker closed the connection unexpectedly'
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return 'the host name is unknown'
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return 'the host cannot be reached'
    case 'ETIMEDOUT':
      return 'the connection timed out'
    default:
      return error.message
  }
}
