/** Errors for people. RabbitMQ's texts stay as they are for programs, although many of them are Erlang terms. */

export type Problem = {
  /** The field, argument or key of the request that is wrong, if it is a single one. */
  readonly field?: string
  /** One or more full sentences. */
  readonly text: string
}

/** Makes a sentence of an error text. A first word such as `max-length` is a name, and keeps its letter case. */
export function sentence(text: string): string {
  const capitalised = text.trim().replace(/^[a-z](?=[a-z]*[ :])/, (letter) => letter.toUpperCase())
  return /[.!?]$/.test(capitalised) ? capitalised : `${capitalised}.`
}
