/** Ends a subscription; idempotent. */
export type Unsubscribe = () => void

/** Adds a listener. Listeners are called in subscription order, and one that subscribes twice is called twice. */
export function subscribe<Arguments extends readonly unknown[]>(
  listeners: Set<(...args: Arguments) => void>,
  listener: (...args: Arguments) => void,
): Unsubscribe {
  const own = (...args: Arguments) => listener(...args)
  listeners.add(own)
  return () => {
    listeners.delete(own)
  }
}
