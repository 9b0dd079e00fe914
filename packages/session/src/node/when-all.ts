/** Calls `end` for each part, and `done` when all have ended. */
export function whenAll<Part>(
  parts: readonly Part[],
  end: (part: Part, ended: () => void) => void,
  done: () => void,
): void {
  let waitingFor = parts.length + 1
  const ended = (): void => {
    waitingFor -= 1
    if (waitingFor === 0) done()
  }
  for (const part of parts) end(part, ended)
  ended()
}
