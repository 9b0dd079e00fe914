/** The sign-in form. When a session expires it covers the current page, so that unsaved input survives. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Icon } from '../parts/icon.tsx'
import { Notice } from '../parts/notice.tsx'
import { reasonOf } from '../state/api.ts'
import { refreshAll } from '../state/live.ts'
import { type Provider, providerOf, signIn, signInWithProvider } from '../state/session.ts'

/** Single sign-on errors, keyed by the `sign-in` query parameter that the node redirects with. */
const PROBLEMS: Readonly<Record<string, string>> = {
  denied: 'The identity provider denied access.',
  late: 'This sign-in has expired or was started in another browser. Try again.',
  provider: 'The identity provider did not return a token. See the node’s log for details.',
  refused: 'The identity provider’s token was rejected. See the node’s log for details.',
  rights: 'Your token does not grant access to the console. A scope such as “rabbitmq.tag:management” is required.',
}

export function SignInPage({ isAgain }: { readonly isAgain: boolean }): JSX.Element {
  const [error, setError] = useState(PROBLEMS[new URLSearchParams(location.search).get('sign-in') ?? ''] ?? '')
  const [isBusy, setBusy] = useState(false)
  const [provider, setProvider] = useState<Provider | null | undefined>(null)
  useEffect(() => {
    // A modal dialog of the hidden page would block this form.
    for (const dialog of document.querySelectorAll('dialog')) dialog.close()
    providerOf().then(setProvider, () => setProvider(undefined))
  }, [])
  const redirect = async (): Promise<void> => {
    setBusy(true)
    await signInWithProvider().catch((failure: unknown) => setError(reasonOf(failure)))
    setBusy(false)
  }
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const form = new FormData(event.currentTarget as HTMLFormElement)
    setBusy(true)
    setError('')
    try {
      await signIn(String(form.get('username')), String(form.get('password')))
      refreshAll()
    } catch (failure) {
      setError(reasonOf(failure))
    }
    setBusy(false)
  }
  const asksName = provider !== null && provider?.isAlone !== true
  return (
    <div class={isAgain ? 'sign-in over' : 'sign-in'}>
      <form onSubmit={(event) => void submit(event)} aria-label="Sign in">
        <h1>
          <Icon name="vhosts" /> Warren
        </h1>
        {isAgain ? <p>Your session has expired. Sign in to continue.</p> : null}
        {asksName ? <NameAndPassword /> : null}
        {error === '' ? null : <Notice tone="bad" title={error} />}
        {provider == null ? null : (
          <button type="button" class="main-action" disabled={isBusy} onClick={() => void redirect()}>
            Sign in with {provider.name}
          </button>
        )}
        {asksName ? (
          <button type="submit" class="main-action" disabled={isBusy}>
            Sign in
          </button>
        ) : null}
      </form>
    </div>
  )
}

function NameAndPassword(): JSX.Element {
  return (
    <>
      <label class="field">
        Username
        {/* biome-ignore lint/a11y/noAutofocus: there is nothing else on the page. */}
        <input name="username" autocomplete="username" required autoFocus />
      </label>
      <label class="field">
        Password
        <input name="password" type="password" autocomplete="current-password" required />
      </label>
    </>
  )
}
