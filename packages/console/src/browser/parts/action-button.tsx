import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { callApi, reasonOf } from '../state/api.ts'
import { refreshAll } from '../state/live.ts'
import type { ApiRequest } from '../text/shell.ts'
import { type Question, submitChecked } from './confirmation.tsx'

interface ActionButtonProps extends ApiRequest {
  readonly label: string
  readonly isSmall?: boolean
  /** If the request has a dry run: the dialog that shows its effects, unless they are harmless. */
  readonly effectsDialog?: Question
}

/** Sends a request, then refreshes the page's data or shows the error. */
export function ActionButton({
  label,
  isSmall = false,
  effectsDialog,
  path,
  method,
  body,
}: ActionButtonProps): JSX.Element {
  const [error, setError] = useState('')
  const run = (): void => {
    setError('')
    const sent =
      effectsDialog === undefined
        ? callApi(path, { method, body }).then(refreshAll)
        : submitChecked({ path, method, body }, effectsDialog, refreshAll)
    sent.catch((failure: unknown) => setError(reasonOf(failure)))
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
