/**
 * Refuses the peers that are too old to be in one cluster with this node (decision 0120).
 *
 * VERSIONS-1 No lane opens, in either direction, before the peer's release is known to be recent enough. Every such
 * release names itself in the handshake, and can encrypt with the cookie.
 */
import type { PeerAddress, PeerIdentity } from '@warren/cluster'
import type { NodeId, NodeName } from '@warren/kernel'
import { HELLO_BYTES_MAX } from '../auth/handshake.ts'
import { EXECUTE_PATH } from '../streams/byte-stream.ts'
import { CANNOT_ENCRYPT_TEXT } from '../tls/tls-texts.ts'
import { status } from '../wire/grpc-status.ts'
import { type DialOptions, dial, type ReleaseRefusal } from './dial.ts'

export interface Releases {
  readonly own: string
  /** The oldest release that a peer may run. */
  readonly oldest: string
}

type ProbeOptions = Pick<DialOptions, 'cookie' | 'tls' | 'encryption' | 'self' | 'lookups'>

/** A member that does not answer delays the start by this time. */
const ANSWER_MS = 2000
const RELEASE = /^(\d{1,4})\.(\d{1,4})\.\d{1,4}(?:-dev)?$/

export class ReleaseCheck {
  readonly #releases: Releases
  readonly #probeOptions: () => ProbeOptions

  constructor(releases: Releases, probeOptions: () => ProbeOptions) {
    this.#releases = releases
    this.#probeOptions = probeOptions
  }

  check({ name, release }: Pick<PeerIdentity, 'name' | 'release'>): ReleaseRefusal | undefined {
    const { oldest } = this.#releases
    if (release === undefined) return this.#refusal(name, `a release before ${oldest}`)
    if (!RELEASE.test(release)) return this.#refusal(name, 'an unknown release')
    return rankOf(release) < rankOf(oldest) ? this.#refusal(name, `Warren ${release}`) : undefined
  }

  /**
   * Resolves with the reason if the member runs a release that is too old. A member that does not answer passes. The
   * check dials like ctl, which every release accepts, also while its application is stopped.
   */
  checkMember(member: PeerAddress & { readonly id: NodeId; readonly name: NodeName }): Promise<string | undefined> {
    return new Promise((resolve) => {
      const finish = (reason?: string): void => {
        clearTimeout(timer)
        dialing.cancel()
        resolve(reason)
      }
      const timer = setTimeout(finish, ANSWER_MS) // The timeout of a dial omits the name resolution.
      const dialing = dial({
        ...this.#probeOptions(),
        address: { host: member.host, clusterPort: member.clusterPort },
        expectedId: member.id,
        path: EXECUTE_PATH,
        purpose: 'ctl',
        messageBytesMax: HELLO_BYTES_MAX,
        timeoutMs: ANSWER_MS,
        listener: {
          onFailed: ({ text }) =>
            finish(text === CANNOT_ENCRYPT_TEXT ? this.check({ name: member.name })?.text : undefined),
          onOpen: (stream, peer) => {
            stream.listener = { onMessage: () => undefined, onEnd: () => undefined }
            stream.abort(status.CANCELLED, 'answered')
            finish(this.check(peer)?.text)
          },
        },
      })
    })
  }

  /** The text must make sense in the logs of both nodes. */
  #refusal(node: NodeName, runs: string): ReleaseRefusal {
    const { own, oldest } = this.#releases
    const text =
      `node ${node} runs ${runs} and node ${this.#probeOptions().self.name} runs Warren ${own}, ` +
      `which can be in one cluster only with ${oldest} or later. ` +
      `Either upgrade all nodes to ${oldest} first and run 'ctl enable_feature_flag all', ` +
      `or stop all nodes and then start all of them with ${own}`
    return { kind: 'versionMismatch', text }
  }
}

/** The patch releases of one version are compatible. */
function rankOf(release: string): number {
  const [, major, minor] = RELEASE.exec(release) ?? []
  return Number(major) * 10_000 + Number(minor)
}
