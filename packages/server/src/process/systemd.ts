/** Readiness notification for a systemd unit with `Type=notify`. */
import { execFile } from 'node:child_process'
import type { Log } from '@warren/kernel'

const NOTIFY_TIMEOUT_MS = 30_000

/** Node.js has no Unix datagram sockets, so systemd's own tool sends the message. The unit needs `NotifyAccess=all`. */
export function notifySystemdReady(log: Log): void {
  if (!process.env['NOTIFY_SOCKET']) return
  execFile('systemd-notify', ['--ready'], { timeout: NOTIFY_TIMEOUT_MS }, (error) => {
    if (error !== null) log.error('systemd was not notified that the node is ready', { reason: error.message })
  })
}
