/** What the user's permissions allow with one queue or exchange: a button is there only if it will work. */
import { apiPath } from './api.ts'
import { useLive } from './live.ts'

export interface Rights {
  readonly configure: boolean
  readonly write: boolean
  readonly read: boolean
  /** To send it a message. */
  readonly publish: boolean
}

const NONE: Rights = { configure: false, write: false, read: false, publish: false }
const ALL: Rights = { configure: true, write: true, read: true, publish: true }

/** None until the node has said it. A node of an older version does not: then all is offered, and it decides. */
export function useRights(what: 'queues' | 'exchanges', vhost: string, name: string | undefined): Rights {
  const { value, error } = useLive<Rights>(name === undefined ? undefined : apiPath(what, vhost, name, 'rights'), false)
  return value ?? (error?.status === 404 ? ALL : NONE)
}
