/** Why a broker cannot be worked with, in words for operators. */
const NOT_FOUND = 404

/** The broker said no, and closed the channel or the connection over it. */
export class Refused extends Error {
  override readonly name = 'Refused'
  readonly isNotFound: boolean

  constructor(code: number, text: string) {
    super(text)
    this.isNotFound = code === NOT_FOUND
  }
}

export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost'
}

export function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
