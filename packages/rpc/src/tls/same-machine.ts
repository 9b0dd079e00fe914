import type { Socket } from 'node:net'

const LOOPBACK = /^(?:(?:::ffff:)?127\.|::1$)/

/** Whether a connected socket uses the loopback interface, as connections to any address of the machine itself do. */
export function isSameMachine({ remoteAddress, localAddress }: Socket): boolean {
  return remoteAddress !== undefined && (remoteAddress === localAddress || LOOPBACK.test(remoteAddress))
}
