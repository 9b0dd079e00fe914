/** Tells the data of other nodes in a shared volume from this node's own data under an earlier name. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { BOOT_INTENT_FILE } from './boot-intent.ts'
import { IDENTITY_FILE } from './stopped-node.ts'

/**
 * Host names that change with each container: Docker's id, a Swarm task, a Deployment's pod, and an address. Such a node
 * is usually the successor of the running one, and must not start empty beside it.
 */
const GENERATED_HOSTS = [
  /@[0-9a-f]{12}$/,
  /[-.@][0-9a-z]{25}(?:\.|$)/,
  /-[b-df-hj-np-tv-xz24-9]{6,10}-[b-df-hj-np-tv-xz24-9]{5}(?:\.|$)/,
  /@(?:ip-)?\d+(?:[-.]\d+){3}(?:\.|$)/,
]

interface OtherNodes {
  /** The folders that certainly belong to other nodes. */
  readonly foreign: readonly string[]
  /** Whether the node may start empty beside another one. */
  readonly mayShare: boolean
}

/** `own` is the folder with this node's name, unless the operator has placed the node's directory. */
export function findOtherNodes(folders: readonly string[], self: string, own: string | undefined): OtherNodes {
  const used = folders.filter((folder) => existsSync(join(folder, IDENTITY_FILE))).map(readNames)
  const others = used.filter(({ names }) => names.length > 0 && !names.includes(self)).map(({ folder }) => folder)
  if (used.some(({ names }) => names.includes(self))) return { foreign: others, mayShare: false }

  const names = [self, ...used.flatMap((one) => one.names)]
  const isGenerated = names.some((name) => GENERATED_HOSTS.some((pattern) => pattern.test(name)))
  // A new node that starts first takes a standalone node's data for its own. That node must not then start empty.
  const wasAdopted = used.some(({ formerName }) => formerName === self)
  if (own === undefined || others.includes(own) || isGenerated || wasAdopted) return { foreign: [], mayShare: false }
  return { foreign: existsSync(own) || others.length > 1 ? others : [], mayShare: true }
}

/** `names`: the stored name, and the one that a pending rename gives it. Empty if the identity cannot be read. */
function readNames(folder: string): { folder: string; names: readonly string[]; formerName: unknown } {
  const { name, formerName } = readObject(join(folder, IDENTITY_FILE))
  const { rename } = readObject(join(folder, BOOT_INTENT_FILE))
  const newName: unknown = Array.isArray(rename) ? rename.find((pair) => pair?.[0] === name)?.[1] : undefined
  return { folder, names: [name, newName].filter((each) => typeof each === 'string'), formerName }
}

function readObject(file: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) ?? {}
  } catch {
    return {} // The node that chooses this folder reports a damaged file.
  }
}
