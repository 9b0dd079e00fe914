/**
 * Refuses the peers that are too old to be in one cluster with this node (decision 0120).
 *
 * VERSIONS-1 No lane opens, in either direction, before the peer's release is known to be recent enough.
 *
 * The handshake of 0.7.0 does not name the release, and is the same as that of the releases before it. Such a process is
 * asked once with ctl's command `version`, which every release answers, also while its application is stopped.
 */
import type { PeerAddress, PeerIdentity } from '@warren/cluster'
import { type NodeId, type NodeName, nodeHost } from '@warren/kernel'
import { HELLO_BYTES_MAX } from '../auth/handshake.ts'
import type { Json } from '../control/control-handler.ts'
import { decodeFrame, encodeFrame } from '../control/execute-wire.ts'
import { EXECUTE_PATH } from '../streams/byte-stream.ts'
import { status } from '../wire/grpc-status.ts'
import { type DialOptions, dial, type ReleaseRefusal } from './dial.ts'

export interface Releases {
  readonly own: string
  /** The oldest release that a peer may run. */
  readonly oldest: string
}

type ProbeOptions = Pick<DialOptions, 'cookie' | 'tls' | 'encryption' | 'self' | 'lookups'>
type Target = Pick<DialOptions, 'address' | 'tlsHost'>
type Answer = { readonly peer: PeerIdentity; readonly release: string }

/** Shorter than the time that a listener allows for a handshake, which waits for the answer. */
const ANSWER_MS = 2000
/** No cluster has this many processes at a time. */
const PROCESSES_MAX = 1000
const RELEASE = /^(\d{1,4})\.(\d{1,4})\.\d{1,4}(?:-dev)?$/

export class ReleaseCheck {
  readonly #releases: Releases
  readonly #probeOptions: () => ProbeOptions
  /** The answers of the processes that do not name their release. All lanes of a process share one question. */
  readonly #asked = new Map<string, Promise<string | undefined>>()

  constructor(releases: Releases, probeOptions: () => ProbeOptions) {
    this.#releases = releases
    this.#probeOptions = probeOptions
  }

  /** `target` defaults to the address that the peer advertises. `done` may be called inside the call. */
  check(peer: PeerIdentity, target: Target | undefined, done: (refusal: ReleaseRefusal | undefined) => void): void {
    const advertised = { address: { host: nodeHost(peer.name), clusterPort: peer.clusterPort ?? 0 } }
    if (peer.release !== undefined) done(this.#refusal(peer.name, peer.release))
    // Every supported release names its process.
    else if (peer.process === undefined && target === undefined) done(this.#tooOld(peer.name, 'an earlier release'))
    else void this.#releaseOf(peer, target ?? advertised).then((release) => done(this.#refusal(peer.name, release)))
  }

  /** Resolves with the reason if the member runs a release that is too old. A member that does not answer passes. */
  async checkMember(member: PeerAddress & { readonly id: NodeId }): Promise<string | undefined> {
    const address = { host: member.host, clusterPort: member.clusterPort }
    const answer = await askRelease(this.#probeOptions(), member.id, { address })
    return answer && this.#refusal(answer.peer.name, answer.release)?.text
  }

  #releaseOf(peer: PeerIdentity, { address, tlsHost }: Target): Promise<string | undefined> {
    const key = `${peer.id} ${peer.process ?? peer.incarnation}`
    const known = this.#asked.get(key)
    if (known !== undefined) return known

    // A node that joins a cluster calls under its future id, so only the process tells whether the caller has answered.
    const asked = askRelease(this.#probeOptions(), undefined, { address, tlsHost }).then((answer) => {
      if (answer !== undefined && answer.peer.process === peer.process) return answer.release
      this.#asked.delete(key)
      return undefined
    })
    if (this.#asked.size >= PROCESSES_MAX) this.#asked.clear()
    this.#asked.set(key, asked)
    return asked
  }

  #refusal(node: NodeName, release: string | undefined): ReleaseRefusal | undefined {
    if (release === undefined || !RELEASE.test(release))
      return { kind: 'noAnswer', text: `node ${node} has not reported its release` }
    return rankOf(release) < rankOf(this.#releases.oldest) ? this.#tooOld(node, `Warren ${release}`) : undefined
  }

  /** The text must make sense in the logs of both nodes. */
  #tooOld(node: NodeName, runs: string): ReleaseRefusal {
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

/** Resolves with undefined if no such node answers in time. */
function askRelease(options: ProbeOptions, id: NodeId | undefined, target: Target): Promise<Answer | undefined> {
  return new Promise((resolve) => {
    let end = (): void => dialing.cancel()
    const finish = (answer?: Answer): void => {
      clearTimeout(timer)
      end()
      resolve(answer)
    }
    const timer = setTimeout(finish, ANSWER_MS)
    const dialing = dial({
      ...options,
      ...target,
      ...(id !== undefined && { expectedId: id }),
      path: EXECUTE_PATH,
      purpose: 'ctl',
      messageBytesMax: HELLO_BYTES_MAX,
      timeoutMs: ANSWER_MS,
      listener: {
        onFailed: () => finish(),
        onOpen: (stream, peer) => {
          end = () => stream.abort(status.CANCELLED, 'answered')
          if (peer.release !== undefined) return finish({ peer, release: peer.release })
          stream.listener = {
            onMessage: (bytes) => {
              const frame = decodeFrame(bytes)
              const release = frame?.kind === 'reply' && frame.reply.kind === 'ok' && versionIn(frame.reply.value)
              finish(release ? { peer, release } : undefined)
            },
            onEnd: () => finish(),
          }
          stream.send(encodeFrame({ kind: 'request', request: { command: 'version', arguments: [], options: {} } }))
        },
      },
    })
  })
}

function versionIn(value: Json | undefined): string | undefined {
  const isReport = typeof value === 'object' && value !== null && 'version' in value
  return isReport && typeof value['version'] === 'string' ? value['version'] : undefined
}
