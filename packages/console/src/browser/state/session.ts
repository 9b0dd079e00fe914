/** The signed-in user and their tags. The API enforces access; the console only hides what would be refused. */
import { computed, signal } from '@preact/signals'
import { callApi, whenAccessChanged, whenSignedOut } from './api.ts'

export interface User {
  readonly name: string
  readonly tags: readonly string[]
  /** A proxy or the browser sends the credentials with every request, so the console cannot sign the user out. */
  readonly from_header?: true
}

/** Undefined when signed out, null while loading. */
export const user = signal<User | null | undefined>(null)
/** Whether the session has expired. The page stays open, with any unsaved input. */
export const isOver = signal(false)

const has = (...tags: readonly string[]): boolean => user.value?.tags.some((tag) => tags.includes(tag)) === true
export const isAdministrator = computed(() => has('administrator'))
export const isMonitor = computed(() => has('administrator', 'monitoring'))
export const isPolicymaker = computed(() => has('administrator', 'policymaker'))

function endSession(): void {
  if (user.value === null) user.value = undefined
  else if (user.value !== undefined) isOver.value = true
}

whenSignedOut(endSession)

// A failure needs no handling: the page's own requests report a node that is not responding.
whenAccessChanged(() => void restoreSession().catch(() => undefined))

/** The user for whom this page has loaded data, also after they have signed out. */
let loadedFor: string | undefined

/** Discards everything that the page has loaded or that was typed into it, wherever it is held. */
export function startOver(): void {
  user.value = null
  location.reload()
}

function continueAs(next: User): void {
  const identity = JSON.stringify([next.name, next.tags])
  if (identity !== (loadedFor ?? identity)) {
    startOver()
    return
  }
  loadedFor = identity
  user.value = next
  isOver.value = false
}

/** Restores an existing session. Rejects with ApiError if the node does not respond. */
export async function restoreSession(): Promise<void> {
  const found = await callApi<User | null>('api/session')
  if (found === null) endSession()
  else continueAs(found)
}

/** Rejects with ApiError. */
export async function signIn(username: string, password: string): Promise<void> {
  continueAs(await callApi<User>('api/session', { method: 'POST', body: { username, password } }))
}

/** An OAuth 2 identity provider. */
export interface Provider {
  /** The configured label, or else the host. */
  readonly name: string
  /** Whether password sign-in is disabled. */
  readonly isAlone: boolean
}

/** Returns undefined if OAuth 2 is disabled. Rejects with ApiError. */
export async function providerOf(): Promise<Provider | undefined> {
  const facts = await callApi<{
    readonly oauth_enabled?: boolean
    readonly oauth_label?: string
    readonly oauth_provider_url?: string
    readonly oauth_disable_basic_auth?: boolean
  }>('api/auth')
  if (facts.oauth_enabled !== true) return undefined
  const host = new URL(facts.oauth_provider_url ?? location.href).host
  return { name: facts.oauth_label ?? host, isAlone: facts.oauth_disable_basic_auth === true }
}

/** Redirects to the identity provider. Rejects with ApiError. */
export async function signInWithProvider(): Promise<void> {
  const { address } = await callApi<{ readonly address: string }>('api/session/provider', {
    method: 'POST',
    body: { page: location.href },
  })
  location.assign(address)
}

export async function signOut(): Promise<void> {
  const next = await callApi<{ readonly address: string } | undefined>('api/session', {
    method: 'DELETE',
    body: { page: location.href },
  })
  user.value = undefined
  isOver.value = false
  if (next !== undefined) location.assign(next.address)
}
