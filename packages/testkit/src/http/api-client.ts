// Calls the HTTP API of an in-process broker.
import type { BrokerNode } from '@warren/server'

export interface ApiResponse {
  readonly status: number
  readonly text: string
  /** The parsed body; undefined if it is empty or not JSON. */
  readonly json: unknown
}

/** A string or buffer is sent as it is, any other body as JSON. */
export type ApiClient = (method: string, path: string, body?: unknown) => Promise<ApiResponse>

/** The user's password is the same as the name; null sends no credentials. */
export function apiClient(node: BrokerNode, user: string | null = 'guest'): ApiClient {
  return async (method, path, body) => {
    const isRaw = typeof body === 'string' || Buffer.isBuffer(body)
    const response = await fetch(`${node.httpUrl}/api${path}`, {
      method,
      headers: user === null ? {} : { authorization: `Basic ${btoa(`${user}:${user}`)}` },
      ...(body === undefined ? {} : { body: isRaw ? body : JSON.stringify(body) }),
    })
    const text = await response.text()
    const isJson = text !== '' && response.headers.get('content-type') === 'application/json'
    return { status: response.status, text, json: isJson ? JSON.parse(text) : undefined }
  }
}
