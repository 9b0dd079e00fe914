/** SIM-WAIT-2 and SIM-WAIT-3 for the messages of one publisher. `sent` is in the order of publishing. */
export function deliveryProblems(
  sent: readonly string[],
  received: readonly string[],
  isOwed: (body: string) => boolean,
): readonly string[] {
  const own = received.filter((body) => sent.includes(body))
  const missing = sent.filter((body) => isOwed(body) && !own.includes(body))
  if (missing.length > 0) return [`SIM-WAIT-2: these messages were neither delivered nor returned: ${missing}`]
  const isInOrder = own.join() === sent.filter((body) => own.includes(body)).join()
  return isInOrder ? [] : [`SIM-WAIT-3: the messages have arrived as ${own}`]
}
