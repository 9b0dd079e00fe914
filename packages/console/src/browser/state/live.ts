/** What the API says, asked for again and again while somebody looks. */
import { effect, signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { ApiError, ask } from './api.ts'
import { pauseMs } from './pace.ts'
import { isOver } from './session.ts'
import { refresh } from './settings.ts'

export interface Live<Value> {
  /** Of the last look that got an answer. */
  readonly value: Value | undefined
  readonly seenAtMs: number
  /** That `value` is the answer to. */
  readonly path: string
  /** Of the last look, when it failed. */
  readonly error: ApiError | undefined
}

const NOTHING = { value: undefined, seenAtMs: 0, path: '', error: undefined } as const
const changes = signal(0)
/** When the newest answer came, and whether the last call got none. */
export const lastAnswer = signal<{ readonly atMs: number; readonly isLost: boolean }>({
  atMs: Date.now(),
  isLost: false,
})

/** After a change: all that is on the screen is asked for at once. */
export function lookAgain(): void {
  changes.value += 1
}

/** The value of `path` stays until that of another one has come. Undefined asks nothing. */
export function useLive<Value>(path: string | undefined, isLive = true): Live<Value> {
  const [live, setLive] = useState<Live<Value>>(NOTHING)
  useEffect(() => {
    if (path === undefined) return undefined
    const watch = new Watch<Value>(path, isLive, setLive)
    return () => watch.end()
  }, [path, isLive])
  return live
}

class Watch<Value> {
  readonly #path: string
  readonly #isLive: boolean
  readonly #tell: (change: (before: Live<Value>) => Live<Value>) => void
  readonly #abort = new AbortController()
  readonly #stop: () => void
  #timer: ReturnType<typeof setTimeout> | undefined
  #isAsking = false
  #isStale = false
  #failures = 0
  /** Of `changes`: those that the last answer is newer than. */
  #seenChanges = changes.peek()

  constructor(path: string, isLive: boolean, tell: (change: (before: Live<Value>) => Live<Value>) => void) {
    this.#path = path
    this.#isLive = isLive
    this.#tell = tell
    const seen = (): void => {
      if (!document.hidden && this.#timer === undefined) this.#look()
    }
    document.addEventListener('visibilitychange', seen)
    // Runs at once, and again after each change and for another interval.
    const unwatch = effect(() => {
      void [changes.value, refresh.value, isOver.value]
      this.#look()
    })
    this.#stop = () => {
      unwatch()
      document.removeEventListener('visibilitychange', seen)
    }
  }

  end(): void {
    this.#stop()
    this.#abort.abort()
    clearTimeout(this.#timer)
  }

  /** One call at a time; what has changed meanwhile is asked for after it. */
  #look(): void {
    if (this.#isAsking) this.#isStale = true
    else if (!isOver.peek()) void this.#ask()
  }

  async #ask(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#isAsking = true
    this.#isStale = false
    const startedMs = performance.now()
    try {
      const value = await ask<Value>(this.#path, { signal: this.#abort.signal, headers: this.#age() })
      this.#failures = 0
      lastAnswer.value = { atMs: Date.now(), isLost: false }
      this.#tell(() => ({ value, seenAtMs: Date.now(), path: this.#path, error: undefined }))
    } catch (error) {
      if (this.#abort.signal.aborted) return
      const failure = error instanceof ApiError ? error : new ApiError(0, String(error))
      const isLost = failure.status === 0 || (failure.status >= 500 && !failure.isOfOthers)
      this.#failures = isLost ? this.#failures + 1 : 0
      lastAnswer.value = { ...lastAnswer.peek(), isLost }
      this.#tell((before) => ({ ...before, error: failure }))
    }
    this.#isAsking = false
    this.#rest(performance.now() - startedMs)
  }

  /** Others who look at the same may have been answered already; after a change nothing old will do. */
  #age(): Readonly<Record<string, string>> {
    const isChanged = this.#seenChanges !== changes.peek()
    this.#seenChanges = changes.peek()
    const seconds = Math.floor(Number(refresh.peek())) - 1
    return isChanged || !(seconds > 0) ? {} : { 'cache-control': `max-age=${seconds}` }
  }

  #rest(tookMs: number): void {
    const isOff = !this.#isLive || refresh.peek() === 'off'
    const intervalMs = isOff ? undefined : Number(refresh.peek()) * 1000
    const pause = this.#isStale ? 0 : pauseMs({ intervalMs, tookMs, failures: this.#failures })
    if (pause === undefined) return
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      if (!document.hidden) this.#look()
    }, pause)
  }
}
