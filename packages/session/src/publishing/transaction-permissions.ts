/** The write permissions that the publishes of an open transaction have used, and that its commit needs again. */
import type { Permission } from '@warren/auth'
import type { Route } from '@warren/broker'
import { fullRoutingKey } from '@warren/codec'
import { DEFAULT_EXCHANGE_RESOURCE } from '@warren/model'
import type { SessionError } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import type { Grant } from '../requests/grants.ts'

export class TransactionPermissions {
  readonly #host: ChannelScope['host']
  readonly #used = new Map<string, Permission>()
  /** The cast is safe, because `add` receives only checked permissions. */
  readonly #grants = { [Symbol.iterator]: () => this.#used.values() } as Iterable<Grant>
  #lastRoute: Route | undefined = undefined
  /** Found by a periodic recheck, which also keeps the answers of an authentication backend current. */
  #revocation: SessionError | undefined = undefined

  constructor(host: ChannelScope['host']) {
    this.#host = host
  }

  /** The permissions for the route and the keys have just been checked. */
  add(route: Route, extraKeys: readonly string[]): void {
    if (route === this.#lastRoute && extraKeys.length === 0) return
    if (this.#lastRoute === undefined) this.#hold()
    this.#lastRoute = route

    const { exchange: name, metadata } = route
    this.#used.set(name, { access: 'write', kind: 'exchange', name: name || DEFAULT_EXCHANGE_RESOURCE })
    if (metadata.exchange(this.#host.vhost, name)?.type !== 'topic') return
    for (const routingKey of [fullRoutingKey(route.routingKey, route.exactTopic), ...extraKeys])
      this.#used.set(`${name}\0${routingKey}`, { kind: 'topic', access: 'write', name, routingKey })
  }

  /** The error for a permission that has ended, if any. */
  revocation(): SessionError | undefined {
    if (this.#used.size === 0) return undefined
    return this.#revocation ?? this.#host.grants.revocationOf(this.#used.values())
  }

  clear(): void {
    this.#host.grants.release(this)
    this.#used.clear()
    this.#lastRoute = undefined
    this.#revocation = undefined
  }

  #hold(): void {
    this.#host.grants.hold(this, this.#grants, (error) => {
      this.#revocation = error
    })
  }
}
