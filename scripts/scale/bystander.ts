// A client that sends one request after another. Its longest wait is the longest turn of the node's event loop. The
// node's own metric cannot distinguish one turn of 10 ms from ten turns of 1 ms.
import { connect } from 'amqplib'

export interface Bystander {
  /** The longest wait while `action` ran. */
  longestWaitMs(action: () => Promise<unknown>): Promise<number>
  close(): Promise<void>
}

export async function openBystander(uri: string): Promise<Bystander> {
  const connection = await connect(uri, { noDelay: true })
  const channel = await connection.createChannel()
  const longestWaitMs = async (action: () => Promise<unknown>): Promise<number> => {
    let [longestMs, isOver] = [0, false]
    const ask = async (): Promise<void> => {
      while (!isOver) {
        const askedMs = performance.now()
        await channel.prefetch(0)
        longestMs = Math.max(longestMs, performance.now() - askedMs)
      }
    }
    await Promise.all([ask(), action().finally(() => (isOver = true))])
    return longestMs
  }
  return { longestWaitMs, close: () => connection.close() }
}
