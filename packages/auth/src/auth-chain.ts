/**
 * Tries the configured authentication backends in order. The first that accepts the user decides (RabbitMQ: Access
 * Control). If a backend stays silent, the next is asked too, so that the client's login does not time out. A slow
 * backend's answer still counts until another has accepted the user.
 */
import { fail, ok, type Result, type Timer, type Timers, type UserName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { Authenticator, LoginError } from './authenticator.ts'
import type { Attempt, AuthBackend, BackendAnswer, BackendStep } from './backend.ts'
import { joinPermissions, metadataPermissions } from './join-permissions.ts'
import type { Principal } from './principal.ts'

interface LoginSource {
  readonly current: Metadata
  barrier(done: () => void): void
}

interface Failover {
  readonly timers: Pick<Timers, 'after'>
  /** The last backend is asked within this time. */
  readonly withinMs: number
}

type Outcome = Result<Principal, LoginError>

export class AuthChain {
  readonly #authenticator: Authenticator
  readonly #source: LoginSource
  readonly #steps: readonly BackendStep[]
  readonly #failover: Failover

  constructor(authenticator: Authenticator, source: LoginSource, steps: readonly BackendStep[], failover: Failover) {
    this.#authenticator = authenticator
    this.#source = source
    this.#steps = steps
    this.#failover = failover
  }

  /** Whether a user can log in with the password and the permissions of the internal database. */
  get acceptsInternalUsers(): boolean {
    return this.#steps.some(({ authn, authz }) => authn === 'internal' && authz.length === 0)
  }

  /** `done` is called exactly once, possibly before this returns. */
  logIn(attempt: Attempt, done: (outcome: Outcome) => void): void {
    const steps = this.#steps
    const { timers, withinMs } = this.#failover
    /** The refusals by step, for the log. */
    const reasons = new Map<number, string>()
    let askedCount = 0
    let isDecided = false
    let timer: Timer | undefined

    const decide = (outcome: Outcome): void => {
      isDecided = true
      timer?.cancel()
      done(outcome)
    }
    const askNext = (): void => {
      timer?.cancel()
      const at = askedCount
      const step = steps[at]
      if (step === undefined) {
        if (reasons.size === steps.length)
          decide(refusal(attempt, steps.map((_, each) => reasons.get(each)).join('; ')))
        return
      }
      askedCount += 1
      if (askedCount < steps.length) timer = timers.after(withinMs / (steps.length - 1), askNext)
      this.#take(step, attempt, (outcome) => {
        if (isDecided) return
        if (outcome.ok || outcome.error.kind === 'loopbackOnly') {
          decide(outcome)
          return
        }
        reasons.set(at, outcome.error.kind === 'refusedOutside' ? outcome.error.reason : 'invalid credentials')
        // A late refusal does not shorten the time of the backend that is being asked.
        if (reasons.has(askedCount - 1)) askNext()
      })
    }
    askNext()
  }

  #take({ authn, authz }: BackendStep, attempt: Attempt, done: (outcome: Outcome) => void): void {
    if (authn === 'internal') {
      this.#internal(attempt, (outcome) => {
        if (outcome.ok && authz.length > 0) this.#authorize(outcome.value, authz, attempt, done)
        else done(outcome)
      })
      return
    }
    authn.logIn(attempt, (answer) => {
      if (answer.kind === 'refused') {
        done(refusal(attempt, answer.reason))
        return
      }
      const principal = principalOf(answer)
      const isRefusedByAddress = this.#authenticator.isRefusedByAddress(answer.name, attempt.peerHost)
      if (isRefusedByAddress) done(fail(this.#authenticator.addressError(answer.name)))
      else if (authz.length > 0) this.#authorize(principal, authz, attempt, done)
      else done(ok(principal))
    })
  }

  /**
   * A refusal is checked again after a barrier, because the user or the password may be newer than the local metadata.
   */
  #internal({ user, password, peerHost }: Attempt, done: (outcome: Outcome) => void): void {
    const check = (): Outcome =>
      password === undefined
        ? this.#authenticator.admit(this.#source.current, user, peerHost)
        : this.#authenticator.login(this.#source.current, { user, password }, peerHost)
    const outcome = check()
    const isPerhapsStale = !outcome.ok && ['unknownUser', 'wrongPassword'].includes(outcome.error.kind)
    if (isPerhapsStale) this.#source.barrier(() => done(check()))
    else done(outcome)
  }

  /** Asks the authorisation backends for the permissions of an authenticated user. */
  #authorize(
    principal: Principal,
    backends: readonly (AuthBackend | 'internal')[],
    { peerHost, mqtt }: Attempt,
    done: (outcome: Outcome) => void,
  ): void {
    const { name } = principal
    const answers: BackendAnswer[] = []
    const next = (): void => {
      const refused = answers.find((answer) => answer.kind === 'refused')
      if (refused?.kind === 'refused') {
        done(refusal({ user: name }, refused.reason))
        return
      }
      const backend = backends[answers.length]
      if (backend === undefined) {
        const accepted = answers.filter((answer) => answer.kind === 'accepted')
        const tags = [...new Set([...principal.tags, ...accepted.flatMap((answer) => answer.tags)])]
        done(ok({ ...principal, tags, permissions: joinPermissions(accepted.map((answer) => answer.permissions)) }))
        return
      }
      const take = (answer: BackendAnswer): void => {
        answers.push(answer)
        next()
      }
      if (backend === 'internal') take(this.#internalPermissions(name, mqtt?.clientId))
      else backend.logIn({ user: name, password: undefined, peerHost, mqtt }, take)
    }
    next()
  }

  #internalPermissions(name: UserName, clientId: string | undefined): BackendAnswer {
    const user = this.#source.current.user(name)
    if (user === undefined) return { kind: 'refused', reason: 'no such user in the internal database' }
    return { kind: 'accepted', name, tags: user.tags, permissions: metadataPermissions(this.#source, name, clientId) }
  }
}

function principalOf({ name, tags, permissions }: BackendAnswer & { readonly kind: 'accepted' }): Principal {
  return { name: name as UserName, tags, permissions } // A backend may use any name.
}

function refusal({ user }: Pick<Attempt, 'user'>, reason: string): Outcome {
  return fail({ kind: 'refusedOutside', user, reason })
}
