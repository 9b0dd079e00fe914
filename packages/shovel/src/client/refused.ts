/** Why a broker cannot be worked with, in words for operators. */
const NOT_FOUND = 404
const CONNECTION_FORCED = 320

/** The broker said no, and closed the channel or the connection over it. */
export class Refused extends Error {
  override readonly name = 'Refused'
  readonly isNotFound: boolean
  /** Not over anything that it was sent: it stops, or an operator wants it. */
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
