/** The errors of a client connection, with messages for operators. */
const NOT_FOUND = 404
const CONNECTION_FORCED = 320

/** The broker closed the channel or the connection with an error. */
export class Refused extends Error {
  override readonly name = 'Refused'
  readonly isNotFound: boolean
  /** Whether the cause was a shutdown or an operator, rather than something that the client sent. */
  readonly isForced: boolean

  constructor(code: number, text: string) {
    super(text)
    this.isNotFound = code === NOT_FOUND
    this.isForced = code === CONNECTION_FORCED
  }
}

export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost'
}
