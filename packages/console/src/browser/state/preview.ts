/** Debounced dry-run requests that preview a form's effect. */
import { useEffect, useState } from 'preact/hooks'
import { ApiError, callApi } from './api.ts'

const TYPING_MS = 300

export interface Preview<Value> {
  readonly value: Value | undefined
  readonly error: ApiError | undefined
  /** Whether the result belongs to the current input. */
  readonly isFresh: boolean
}

/** Keeps the previous result until the next one arrives. An undefined path sends no request. */
export function usePreview<Value>(path: string | undefined, body: unknown): Preview<Value> {
  const asked = JSON.stringify([path, body])
  const [preview, setPreview] = useState<Omit<Preview<Value>, 'isFresh'> & { readonly asked?: string }>({
    value: undefined,
    error: undefined,
  })
  useEffect(() => {
    if (path === undefined) {
      setPreview({ value: undefined, error: undefined })
      return undefined
    }
    const abort = new AbortController()
    const timer = setTimeout(() => {
      callApi<Value>(path, { method: 'POST', body, signal: abort.signal }).then(
        (value) => setPreview({ value, error: undefined, asked }),
        (error: unknown) => {
          if (!abort.signal.aborted && error instanceof ApiError) setPreview({ value: undefined, error, asked })
        },
      )
    }, TYPING_MS)
    return () => {
      clearTimeout(timer)
      abort.abort()
    }
  }, [asked])
  return { value: preview.value, error: preview.error, isFresh: preview.asked === asked }
}
