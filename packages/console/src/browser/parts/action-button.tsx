import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { callApi, reasonOf } from '../state/api.ts'
import { refreshAll } from '../state/live.ts'
import type { ApiRequest } from '../text/shell.ts'

interface ActionButtonProps extends ApiRequest {
  readonly label: string
  readonly isSmall?: boolean
}

/** Sends a request that needs no confirmation, then refreshes the page's data or shows the error. */
export function ActionButton({ label, isSmall = false, path, method, body }: ActionButtonProps): JSX.Element {
  const [error, setError] = useState('')
  const run = (): void => {
    setError('')
    callApi(path, { method, body }).then(refreshAll, (failure: unknown) => setError(reasonOf(failure)))
  }
  return (
    <>
      <button type="button" class={isSmall ? 'small' : undefined} onClick={run}>
        {label}
      </button>
      {error === '' ? null : <span role="alert">{error}</span>}
    </>
  )
}
