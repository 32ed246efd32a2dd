/** Flags of the client API: URLs, limits, keepalive, authentication, HTTP. */
import { duration, type FlagsFor, onOff, oneOf, text, whole } from './kinds.ts'

export interface ServingSettings {
  readonly 'listen-client-urls': string
  /** Empty: `listen-client-urls` serve gRPC and HTTP. */
  readonly 'listen-client-http-urls': string
  /** Empty: not set. */
  readonly 'advertise-client-urls': string
  /** Empty: none. */
  readonly 'listen-metrics-urls': string
  readonly metrics: 'basic' | 'extensive'
  readonly 'max-request-bytes': number
  readonly 'max-txn-ops': number
  readonly 'max-concurrent-streams': number
  /** In milliseconds, like all durations. */
  readonly 'grpc-keepalive-min-time': number
  readonly 'grpc-keepalive-interval': number
  readonly 'grpc-keepalive-timeout': number
  readonly 'watch-progress-notify-interval': number
  /** `simple`, or `jwt` with its options. */
  readonly 'auth-token': string
  readonly 'auth-token-ttl': number
  readonly 'bcrypt-cost': number
  readonly 'enable-grpc-gateway': boolean
  readonly 'enable-console': boolean
  readonly cors: string
  readonly 'host-whitelist': string
}

const LOCAL_CLIENT = 'http://localhost:2379'

export const SERVING_FLAGS: FlagsFor<ServingSettings> = {
  'listen-client-urls': text('urls', LOCAL_CLIENT, 'URLs to listen on for client traffic'),
  'listen-client-http-urls': text(
    'urls',
    '',
    'URLs for HTTP only; --listen-client-urls then serve gRPC only',
  ),
  'advertise-client-urls': text('urls', '', 'client URLs of this member, for clients'),
  'listen-metrics-urls': text('urls', '', 'additional URLs for /metrics and health checks'),
  metrics: {
    ...oneOf(['basic', 'extensive'], 'basic', 'extensive adds gRPC latency histograms'),
    substitute: () => 'basic',
  },
  'max-request-bytes': whole(
    'bytes',
    1_572_864,
    { least: 1, most: 1 << 30 },
    'maximum size of a client request',
  ),
  'max-txn-ops': whole('ops', 128, { least: 1 }, 'maximum number of operations in a transaction'),
  'max-concurrent-streams': whole(
    'streams',
    0xffff_ffff,
    { least: 1, most: 0xffff_ffff },
    'maximum number of concurrent streams per connection',
  ),
  'grpc-keepalive-min-time': duration(
    '5s',
    'clients that ping more often get GOAWAY (0: disabled)',
  ),
  'grpc-keepalive-interval': duration(
    '2h',
    'idle time before the server pings a client (0: disabled)',
  ),
  'grpc-keepalive-timeout': duration(
    '20s',
    'connections close if a ping is not answered for this time',
  ),
  'watch-progress-notify-interval': duration(
    '10m',
    'interval of progress notifications to idle watchers',
    { least: '100ms' },
  ),
  'auth-token': text('tokens', 'simple', 'token provider: simple, or jwt,sign-method=...'),
  'auth-token-ttl': whole(
    's',
    300,
    { least: 1, most: 1 << 30 },
    'expiry of an unused simple token',
  ),
  'bcrypt-cost': whole(
    'cost',
    10,
    { least: 4, most: 31 },
    'cost of password hashes; each step doubles the time',
  ),
  'enable-grpc-gateway': onOff(true, 'serve the JSON gateway'),
  'enable-console': onOff(true, 'keep statistics, and serve /console beside the JSON gateway'),
  cors: text('origins', '*', 'allowed CORS origins'),
  'host-whitelist': text('names', '*', 'allowed host names of HTTP requests without TLS'),
}
