/** Reloads the page after the node is upgraded, once the user is no longer typing. */

const RELOADED_FOR = 'warren.reloaded-for'
/** The name of the running script, which contains a hash of the whole console. */
const OWN = new URL(import.meta.url).pathname.split('/').at(-1) ?? ''

/** `serving` is the node's script name, sent in a header of every response. */
export function noticeVersion(serving: string | null): void {
  if (serving === null || serving === OWN || isBusy()) return
  // Reload once per version, or a mixed-version cluster behind a load balancer would cause a reload loop.
  try {
    if (sessionStorage.getItem(RELOADED_FOR) === serving) return
    sessionStorage.setItem(RELOADED_FOR, serving)
  } catch {
    return // The browser blocks storage, so reloading could loop.
  }
  location.reload()
}

/** Resets the marker that limits reloads when the script is missing (see `MISSING_SCRIPT` in index.ts). */
export function hasStarted(): void {
  try {
    sessionStorage.removeItem('warren.missing')
  } catch {
    return // The browser blocks storage.
  }
}

function isBusy(): boolean {
  return document.querySelector('aside form, dialog[open], input:focus, textarea:focus') !== null
}
