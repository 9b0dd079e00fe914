/** The diagnostics for a node that is unreachable or refuses the cookie. */
import { assertNever } from '@warren/kernel'
import { Cookie } from '@warren/rpc/client'
import { type Facts, factNumber, factText } from './facts.ts'

/** The details of ctl's side, shown for comparison with the node's. */
export interface CtlProcess {
  readonly clientName: string
  readonly homeDirectory: string | undefined
  readonly cookie: Uint8Array
  /** Nodes that run on this machine. */
  readonly localNodes: readonly string[]
}

const REASONS = [
  'unknownHost',
  'refused',
  'noAnswer',
  'notWarren',
  'otherNode',
  'cookieMismatch',
  'versionMismatch',
  'tlsMismatch',
] as const
type Reason = (typeof REASONS)[number]

export interface Unreachable {
  readonly node: string
  readonly host: string
  readonly port: number
  readonly reason: Reason
  /** Details of the reason. */
  readonly text?: string
}

/** Reads a node's report that it could not reach another node. */
export function unreachableFrom(facts: Facts): Unreachable {
  const reason = REASONS.find((known) => known === facts['reason']) ?? 'noAnswer'
  return { node: factText(facts, 'node'), host: factText(facts, 'host'), port: factNumber(facts, 'port'), reason }
}

export function diagnosticsText(unreachable: Unreachable, caller: CtlProcess): string {
  const { node } = unreachable
  return `Error: unable to perform an operation on node '${node}'. Please see diagnostics information and suggestions below.

Most common reasons for this are:

 * Target node is unreachable (e.g. due to hostname resolution, TCP connection or firewall issues)
 * CLI tool fails to authenticate with the server (e.g. due to CLI tool's Erlang cookie not matching that of the server)
 * Target node is not running

In addition to the diagnostics info below:

 * Consult server logs on node ${node}
 * If target node is configured to use long node names, don't forget to use --longnames with CLI tools
 * If target node uses an inter-node port other than 25672, specify it: -n ${node}:<port>

DIAGNOSTICS
===========

attempted to contact: [${node}]

${node}:
${findings(unreachable, caller)
  .map((line) => `  * ${line}`)
  .join('\n')}

Current node details:
 * node name: '${caller.clientName}'
 * effective user's home directory: ${caller.homeDirectory ?? 'none'}
 * Erlang cookie hash: ${new Cookie(caller.cookie).hash}
`
}

function findings({ node, host, port, reason, text }: Unreachable, { localNodes }: CtlProcess): readonly string[] {
  const others = localNodes.filter((name) => name !== node)
  const connected = [`connected to port ${port} on ${host}`]
  switch (reason) {
    case 'unknownHost':
      return [`unable to connect to port ${port} on ${host}: nxdomain (non-existing domain)`]
    case 'refused':
      return [
        `unable to connect to port ${port} on ${host}: connection refused`,
        `node '${node.split('@')[0]}' not running at all, or on another port`,
        others.length === 0 ? 'no other nodes on this machine' : `other nodes on this machine: [${others.join(', ')}]`,
        'suggestion: start the node',
      ]
    case 'noAnswer':
      return [
        `unable to connect to port ${port} on ${host}: timeout`,
        'suggestion: check the network and the firewall between here and the node',
      ]
    case 'notWarren':
      return [
        ...connected,
        'the service on that port is not a Warren node',
        'suggestion: check the port; it is the inter-node port, not the AMQP one',
      ]
    case 'otherNode':
      return [
        ...connected,
        text ?? 'a different node is listening on that port',
        `node '${node.split('@')[0]}' not running at all, or on another port`,
        "suggestion: use the node's exact name; to reach it through another host name, add the port: name@host:port",
      ]
    case 'cookieMismatch':
      return [
        ...connected,
        'TCP connection succeeded but authentication failed',
        'suggestion: check if the Erlang cookie is identical for all server nodes and CLI tools',
        'suggestion: check if all server nodes and CLI tools use consistent hostnames when addressing each other',
      ]
    case 'versionMismatch':
      return [
        ...connected,
        'the node uses a different version of the control protocol',
        'suggestion: use the ctl of the same release',
      ]
    case 'tlsMismatch':
      return [
        ...connected,
        `TCP connection succeeded but TLS failed: ${text ?? 'see the log of the node'}`,
        'suggestion: nodes with cluster.ssl_options need --tls-cacertfile, --tls-certfile and --tls-keyfile here',
        'suggestion: nodes without them need none of these options, nor WARREN_CLUSTER_TLS_* in the environment',
      ]
    default:
      return assertNever(reason)
  }
}
