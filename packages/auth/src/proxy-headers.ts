const PROXY_HEADERS = ['forwarded', 'x-forwarded-for', 'x-real-ip']

/**
 * Whether an HTTP proxy has forwarded the request, so that a loopback address does not prove a local client. The values
 * are ignored, because a client can forge them. The names in `headers` are in lower case.
 */
export function isProxied(headers: Readonly<Record<string, unknown>>): boolean {
  return PROXY_HEADERS.some((name) => headers[name] !== undefined)
}
