/**
 * A gRPC server with its own HTTP/2 implementation, optimized for many small calls and long-lived
 * streams.
 *
 * @packageDocumentation
 */
export { grpcServer, type GrpcServer } from './server.ts'
export type { GrpcLimits, GrpcServerOptions } from './options.ts'
export type { Call, DuplexCall, Handler, Receiver, ServerStreamCall } from './grpc/call.ts'
export type { LongMessage, OutgoingMessage } from './grpc/outgoing-message.ts'
export type { HttpHandler, HttpRequest, HttpResponse } from './stream/http-exchange.ts'
export { Code, type Status } from './grpc/status.ts'
