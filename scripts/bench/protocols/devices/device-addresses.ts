export const CLIENTS_PER_ADDRESS = 250

/** The devices use many loopback addresses, because one address has too few ports. */
export function localAddressOf(device: number): string {
  const address = Math.floor(device / CLIENTS_PER_ADDRESS)
  return `127.1.${address >> 7}.${(address & 127) + 1}`
}
