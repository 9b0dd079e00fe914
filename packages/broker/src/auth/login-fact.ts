/** That somebody has logged in, or tried to: for whoever keeps a record of it. */
export interface LoginFact {
  readonly protocol: string
  readonly user: string
  /** Its address, with the port if that is known. */
  readonly peer: string
  readonly mechanism: string
  /** Undefined: it was let in. */
  readonly problem: string | undefined
}

export type NoteLogin = (fact: LoginFact) => void
