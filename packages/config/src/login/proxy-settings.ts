/** The HTTP proxies that may name the address of their clients. */
import { isIP } from 'node:net'
import { fail, ok } from '@warren/kernel'
import { family, single } from '../values/setting.ts'
import { oneOf, type SettingType } from '../values/setting-type.ts'

interface Subnet {
  readonly address: string
  readonly prefixBits: number
}

const SUBNET: SettingType<Subnet> = {
  right: 'an IP address, or a subnet in CIDR notation',
  example: '10.0.5.0/24',
  parse(value) {
    const [, address = '', bits] = /^([^/%]+)(?:\/(\d{1,3}))?$/.exec(value) ?? []
    if (isIP(address) === 0) return fail('invalid address')
    const bitsMax = isIP(address) === 4 ? 32 : 128
    const prefixBits = Number(bits ?? bitsMax)
    if (prefixBits === 0) return fail('every client could choose its own address')
    return prefixBits > bitsMax ? fail(`the prefix is longer than ${bitsMax} bits`) : ok({ address, prefixBits })
  },
}

export const PROXY_SETTINGS = {
  trustedProxies: family({
    key: 'trusted_proxies',
    memberName: 'name',
    type: SUBNET,
    text: 'The HTTP proxies from which the HTTP and WebSocket listeners take the address of the client: `trusted_proxies.1 = 10.0.5.0/24`.',
  }),
  trustedProxyHeader: single({
    key: 'trusted_proxy_header',
    type: oneOf({ 'x-forwarded-for': 'x-forwarded-for', forwarded: 'forwarded' } as const, 'forwarded'),
    default: 'x-forwarded-for' as const,
    text: 'The header to which every trusted proxy appends the address of its client. The other header is ignored, because a proxy passes it on as the client wrote it.',
  }),
}
