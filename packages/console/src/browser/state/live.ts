/** Polls the API while the page is visible. */
import { effect, signal } from '@preact/signals'
import { useLayoutEffect, useState } from 'preact/hooks'
import { ApiError, callApi } from './api.ts'
import { hasUnknownRate, pauseMs } from './pace.ts'
import { isOver } from './session.ts'
import { refresh } from './settings.ts'

export interface Live<Value> {
  /** The last successful response. Undefined once the object no longer exists. */
  readonly value: Value | undefined
  /** The path that `value` came from. */
  readonly path: string
  /** Set if the last request failed. */
  readonly error: ApiError | undefined
}

const NOTHING = { value: undefined, path: '', error: undefined } as const
/** The path that tells whether other responses are complete. A cached answer could be older than they are. */
export const AVAILABILITY_PATH = 'api/availability'
const changes = signal(0)
const watches = new Set<Pick<Watch<unknown>, 'pause' | 'resume'>>()
/** When the last response arrived, and whether the node has stopped responding. */
export const lastResponse = signal<{ readonly atMs: number; readonly isLost: boolean }>({
  atMs: Date.now(),
  isLost: false,
})

/** Refreshes all visible data immediately. Call it after a change. */
export function refreshAll(): void {
  changes.value += 1
}

/**
 * Runs a change that may remove the object of the open page, and then refreshes. The present watches send nothing
 * meanwhile, because the node would report the object as missing. A page that is opened during the change loads normally.
 */
export async function withPollsPaused<Result>(change: () => Promise<Result>): Promise<Result> {
  const paused = [...watches]
  for (const watch of paused) watch.pause()
  try {
    return await change()
  } finally {
    // Preact renders in a microtask, so a navigation by `change` has ended the old page's watches before this timer.
    setTimeout(() => {
      for (const watch of paused) watch.resume()
      refreshAll()
    })
  }
}

/** Keeps the previous value until the response for a new `path` arrives. An undefined path sends no request. */
export function useLive<Value>(path: string | undefined, isLive = true): Live<Value> {
  const [live, setLive] = useState<Live<Value>>(NOTHING)
  // A layout effect ends the watch when its page is removed. The cleanup of `useEffect` runs only after the next paint.
  useLayoutEffect(() => {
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
  readonly #stop: () => void
  #timer: ReturnType<typeof setTimeout> | undefined
  /** Set while a request is in flight. */
  #request: AbortController | undefined
  /** The number of changes in progress that have paused this watch. */
  #pauses = 0
  #isStale = false
  #failures = 0
  #hasFirstSample = false
  /** Only the first sample sets this. Otherwise a list whose connections keep changing would be polled every second. */
  #needsSecondSample = false
  /** The value of `changes` at the last request. */
  #observedChanges = changes.peek()

  constructor(path: string, isLive: boolean, tell: (change: (before: Live<Value>) => Live<Value>) => void) {
    this.#path = path
    this.#isLive = isLive
    this.#tell = tell
    const onVisibilityChange = (): void => {
      if (!document.hidden && this.#timer === undefined) this.#poll()
    }
    document.addEventListener('visibilitychange', onVisibilityChange)
    // Runs immediately, after every change, and when the refresh interval changes.
    const unwatch = effect(() => {
      void [changes.value, refresh.value, isOver.value]
      this.#poll()
    })
    this.#stop = () => {
      unwatch()
      document.removeEventListener('visibilitychange', onVisibilityChange)
    }
    watches.add(this)
  }

  end(): void {
    watches.delete(this)
    this.#stop()
    this.#cancel()
  }

  /** Also aborts the request in flight, which the change could overtake. */
  pause(): void {
    this.#pauses += 1
    this.#cancel()
  }

  /** Polling continues with the next `refreshAll`. */
  resume(): void {
    this.#pauses -= 1
  }

  #cancel(): void {
    this.#request?.abort()
    this.#request = undefined
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  /** Only one request is in flight. A refresh requested meanwhile runs after it. */
  #poll(): void {
    if (this.#request !== undefined) this.#isStale = true
    else if (this.#pauses === 0 && !isOver.peek()) void this.#callApi()
  }

  async #callApi(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const request = new AbortController()
    this.#request = request
    this.#isStale = false
    const startedMs = performance.now()
    try {
      const value = await callApi<Value>(this.#path, { signal: request.signal, headers: this.#age() })
      if (request.signal.aborted) return
      this.#failures = 0
      this.#needsSecondSample = !this.#hasFirstSample && hasUnknownRate(value)
      // A stale response is requested again at once, which is too soon for a second sample.
      this.#hasFirstSample ||= !this.#isStale
      lastResponse.value = { atMs: Date.now(), isLost: false }
      this.#tell(() => ({ value, path: this.#path, error: undefined }))
    } catch (error) {
      if (request.signal.aborted) return
      const failure = error instanceof ApiError ? error : new ApiError(0, String(error))
      const isLost = failure.status === 0 || (failure.status >= 500 && !failure.isPeerFailure)
      this.#failures = isLost ? this.#failures + 1 : 0
      lastResponse.value = { ...lastResponse.peek(), isLost }
      this.#tell((before) => ({ ...(failure.status === 404 ? NOTHING : before), error: failure }))
    }
    this.#request = undefined
    this.#rest(performance.now() - startedMs)
  }

  /** Accepts a response that the node cached for other viewers, except after a change and for a second sample. */
  #age(): Readonly<Record<string, string>> {
    const isChanged = this.#observedChanges !== changes.peek()
    this.#observedChanges = changes.peek()
    const seconds = Math.floor(Number(refresh.peek())) - 1
    const mustBeFresh = isChanged || this.#needsSecondSample || this.#path === AVAILABILITY_PATH
    return mustBeFresh || !(seconds > 0) ? {} : { 'cache-control': `max-age=${seconds}` }
  }

  #rest(tookMs: number): void {
    const isOff = !this.#isLive || refresh.peek() === 'off'
    const intervalMs = isOff ? undefined : Number(refresh.peek()) * 1000
    const poll = { intervalMs, tookMs, failures: this.#failures, needsSecondSample: this.#needsSecondSample }
    const pause = this.#isStale ? 0 : pauseMs(poll)
    if (pause === undefined) return
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      if (!document.hidden) this.#poll()
    }, pause)
  }
}
