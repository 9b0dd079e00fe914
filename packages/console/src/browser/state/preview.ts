/** What a form would do, asked while somebody types. Nothing is changed by asking. */
import { useEffect, useState } from 'preact/hooks'
import { ApiError, ask } from './api.ts'

const TYPING_MS = 300

export interface Preview<Value> {
  readonly value: Value | undefined
  readonly error: ApiError | undefined
  /** It is the answer to what is asked now. */
  readonly isFresh: boolean
}

/** Undefined asks nothing. The last answer stays until the next has come. */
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
      ask<Value>(path, { method: 'POST', body, signal: abort.signal }).then(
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
