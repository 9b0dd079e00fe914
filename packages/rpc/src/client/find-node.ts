/**
 * Finds a named node, for ctl, peer discovery, `join_cluster` and `update_cluster_nodes`.
 *
 * NAMED-1 The address of a named node includes the name that must answer there, and `dial` sends nothing to a node of
 * another name. The port may be only a guess, and nodes of different clusters can share a cookie.
 */
import { fail, ok, type Result } from '@warren/kernel'
import { findRegisteredNode, type RegisteredNode, registryDirectory } from '@warren/node-files'

export interface NodeLocation extends OwnFiles {
  /** The node name without a port. */
  readonly name: string
  /** NAMED-1. With an explicit port it has no host part, because the host may be any address of the machine. */
  readonly expectedName: string
  readonly host: string
  readonly port: number
  /** The host part of the name, which the certificate must match even if `host` is the loopback address. */
  readonly tlsHost: string
  /** Where the port came from: the entry of a local node, the default 25672, or a `:port` suffix of the name. */
  readonly source: 'registry' | 'default' | 'explicit'
}

/** The node's cookie and TLS files, if it runs on this machine as this user. */
type OwnFiles = Pick<RegisteredNode, 'cookieFile' | 'tls'>

export type FindNodeError = { readonly kind: 'badName'; readonly text: string }

/** RabbitMQ's inter-node port: the AMQP port plus 20000. */
export const DEFAULT_CLUSTER_PORT = 25_672
const PORT_MAX = 65_535

/** Uses the port in `name@host:port` if there is one, then the local registry, then port 25672 of the host. */
export async function findNode(
  name: string,
  directory = registryDirectory(),
): Promise<Result<NodeLocation, FindNodeError>> {
  const explicit = /^(?<node>[^@]+@(?<host>\[[^\]]+\]|[^:]+)):(?<port>\d{1,5})$/.exec(name)
  if (explicit?.groups !== undefined) {
    const { node = '', host = '', port = '' } = explicit.groups
    if (Number(port) === 0 || Number(port) > PORT_MAX) return fail({ kind: 'badName', text: `no such port: ${port}` })
    const files = await filesOf(node, Number(port), directory)
    const bare = host.replace(/^\[|\]$/g, '')
    const location = {
      name: node,
      expectedName: node.replace(/@.*/, '@'),
      host: bare,
      port: Number(port),
      tlsHost: bare,
    }
    return ok({ ...location, source: 'explicit', ...files })
  }
  const at = name.indexOf('@')
  if (at <= 0 || at === name.length - 1) return fail({ kind: 'badName', text: `not a node name: ${name}` })
  const tlsHost = name.slice(at + 1)
  const entry = await findRegisteredNode(name, directory)
  if (entry !== undefined) {
    const { host, clusterPort, cookieFile, tls } = entry
    return ok({ name, expectedName: name, host, port: clusterPort, tlsHost, source: 'registry', cookieFile, tls })
  }
  return ok({ name, expectedName: name, host: tlsHost, port: DEFAULT_CLUSTER_PORT, tlsHost, source: 'default' })
}

/** Returns the files of the local node with this name, but only if it also has this port. */
async function filesOf(name: string, port: number, directory: string): Promise<OwnFiles> {
  const entry = await findRegisteredNode(name, directory)
  return entry?.clusterPort === port ? { cookieFile: entry.cookieFile, tls: entry.tls } : {}
}
