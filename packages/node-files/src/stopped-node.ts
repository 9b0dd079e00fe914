/** What ctl can tell of a node whose process is down, from its data directory: who it is, and whether it really is down. */
import { hostname } from 'node:os'
import { join } from 'node:path'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { textOf } from './file-claim.ts'
import { LOCK_FILE, lifeOf, parseHolder } from './lock-holder.ts'

/** Written by the server (packages/server/src/membership/identity.ts). */
const IDENTITY_FILE = 'node.json'

export interface StoppedNode {
  readonly name: string
  readonly role: 'disc' | 'ram'
  /** The other members as it last saw them, each with its port: `rabbit@b:25672`. */
  readonly others: readonly string[]
  /** It has joined a cluster, and never been in step with it. */
  readonly lacksMetadata: boolean
}

export type StoppedNodeError =
  | { readonly kind: 'notThere' }
  | { readonly kind: 'unreadable'; readonly text: string }
  /** A process has the directory, although it does not answer. */
  | { readonly kind: 'inUse'; readonly holder: string }

export async function readStoppedNode(directory: string): Promise<Result<StoppedNode, StoppedNodeError>> {
  try {
    const holder = await holderOf(directory)
    if (holder !== undefined) return fail({ kind: 'inUse', holder })
    const text = await textOf(join(directory, IDENTITY_FILE))
    if (text === undefined) return fail({ kind: 'notThere' })
    const { name, role, contacts, lacksMetadata } = JSON.parse(text) as Record<string, unknown>
    if (typeof name !== 'string' || (role !== 'disc' && role !== 'ram') || !Array.isArray(contacts)) {
      return fail({ kind: 'unreadable', text: `${IDENTITY_FILE} is not what a node writes` })
    }
    const others = contacts.map((contact: Record<string, unknown>) => `${contact['name']}:${contact['clusterPort']}`)
    return ok({ name, role, others, lacksMetadata: lacksMetadata === true })
  } catch (error) {
    return fail({ kind: 'unreadable', text: errorMessage(error) })
  }
}

async function holderOf(directory: string): Promise<string | undefined> {
  const holder = parseHolder((await textOf(join(directory, LOCK_FILE))) ?? '')
  if (holder === undefined || (await lifeOf(holder, directory)) === 'dead') return undefined
  return holder.host === hostname() ? `process ${holder.pid}` : `process ${holder.pid} on ${holder.host}`
}
