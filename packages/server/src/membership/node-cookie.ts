/** Holds the cookie of a running node, and performs this node's steps of a cluster-wide cookie rotation. */
import { accessSync, constants } from 'node:fs'
import { dirname } from 'node:path'
import { newCookie } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { replaceFile } from '@warren/node-files'
import type { CookieControl, CookieStep } from '@warren/operations'
import type { Cookie } from '@warren/rpc'

const OWNER_ONLY = 0o400

export class NodeCookie implements CookieControl {
  readonly #cookie: Cookie
  readonly #file: string
  readonly #isGiven: boolean

  /** `isGiven`: the cookie is set by an environment variable, so replacing the file would have no effect. */
  constructor(cookie: Cookie, { file, isGiven }: { readonly file: string; readonly isGiven: boolean }) {
    this.#cookie = cookie
    this.#file = file
    this.#isGiven = isGiven
  }

  get hash(): string {
    return this.#cookie.hash
  }

  invent(): string {
    return this.#cookie.seal(Buffer.from(newCookie()))
  }

  take(step: CookieStep, sealed: string): string | undefined {
    const next = this.#cookie.unseal(sealed)
    if (next === undefined) return 'its cookie does not match'
    switch (step) {
      case 'expect':
        if (this.#isGiven) return 'its cookie is set by RABBITMQ_ERLANG_COOKIE: change that variable instead'
        try {
          accessSync(dirname(this.#file), constants.W_OK)
        } catch {
          return `${this.#file} cannot be replaced`
        }
        this.#cookie.alsoTake(next)
        return undefined
      case 'use':
        try {
          this.#write(next)
        } catch (error) {
          return errorMessage(error)
        }
        this.#cookie.turnTo(next)
        return undefined
      case 'settle':
      case 'giveUp':
        this.#cookie.alsoTake(undefined)
        return undefined
    }
  }

  /** Replaces the file atomically, because ctl may read it at any time. */
  #write(secret: Uint8Array): void {
    replaceFile(this.#file, secret, { mode: OWNER_ONLY })
  }
}
