/** Hands a message from the message browser to the publish form, for republishing. */
import { signal } from '@preact/signals'
import type { Table } from '../../state/api-types.ts'

export interface Draft {
  readonly routingKey: string
  readonly payload: string
  readonly encoding: 'string' | 'base64'
  /** Excludes the headers. */
  readonly properties: Table
  readonly headers: Table
  /** Lets the node restore the AMQP types of the headers that stay unchanged. */
  readonly headersBase64: string | undefined
}

const draft = signal<Draft | undefined>(undefined)

export function keepDraft(message: Draft): void {
  draft.value = message
}

/** Clears the draft, so that the next form starts empty. */
export function takeDraft(): Draft | undefined {
  const taken = draft.peek()
  draft.value = undefined
  return taken
}
