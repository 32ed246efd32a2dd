/** The HTTP path of each method. */

/** Maps gRPC methods to HTTP paths under `/v3`. The documented path is listed first. */
const PATHS: Readonly<Record<string, readonly string[]>> = {
  '/etcdserverpb.KV/Range': ['/kv/range'],
  // An extension: etcd has no path for this method.
  '/etcdserverpb.KV/RangeStream': ['/kv/rangestream'],
  '/etcdserverpb.KV/Put': ['/kv/put'],
  '/etcdserverpb.KV/DeleteRange': ['/kv/deleterange'],
  '/etcdserverpb.KV/Txn': ['/kv/txn'],
  '/etcdserverpb.KV/Compact': ['/kv/compaction'],
  '/etcdserverpb.Watch/Watch': ['/watch'],
  '/etcdserverpb.Lease/LeaseGrant': ['/lease/grant'],
  '/etcdserverpb.Lease/LeaseRevoke': ['/lease/revoke', '/kv/lease/revoke'],
  '/etcdserverpb.Lease/LeaseKeepAlive': ['/lease/keepalive'],
  '/etcdserverpb.Lease/LeaseTimeToLive': ['/lease/timetolive', '/kv/lease/timetolive'],
  '/etcdserverpb.Lease/LeaseLeases': ['/lease/leases', '/kv/lease/leases'],
  '/etcdserverpb.Cluster/MemberAdd': ['/cluster/member/add'],
  '/etcdserverpb.Cluster/MemberRemove': ['/cluster/member/remove'],
  '/etcdserverpb.Cluster/MemberUpdate': ['/cluster/member/update'],
  '/etcdserverpb.Cluster/MemberList': ['/cluster/member/list'],
  '/etcdserverpb.Cluster/MemberPromote': ['/cluster/member/promote'],
  '/etcdserverpb.Maintenance/Alarm': ['/maintenance/alarm'],
  '/etcdserverpb.Maintenance/Status': ['/maintenance/status'],
  '/etcdserverpb.Maintenance/Defragment': ['/maintenance/defragment'],
  '/etcdserverpb.Maintenance/Hash': ['/maintenance/hash'],
  '/etcdserverpb.Maintenance/HashKV': ['/maintenance/hashkv'],
  '/etcdserverpb.Maintenance/Snapshot': ['/maintenance/snapshot'],
  '/etcdserverpb.Maintenance/MoveLeader': ['/maintenance/transfer-leadership'],
  '/etcdserverpb.Maintenance/Downgrade': ['/maintenance/downgrade'],
  '/etcdserverpb.Auth/AuthEnable': ['/auth/enable'],
  '/etcdserverpb.Auth/AuthDisable': ['/auth/disable'],
  '/etcdserverpb.Auth/AuthStatus': ['/auth/status'],
  '/etcdserverpb.Auth/Authenticate': ['/auth/authenticate'],
  '/etcdserverpb.Auth/UserAdd': ['/auth/user/add'],
  '/etcdserverpb.Auth/UserGet': ['/auth/user/get'],
  '/etcdserverpb.Auth/UserList': ['/auth/user/list'],
  '/etcdserverpb.Auth/UserDelete': ['/auth/user/delete'],
  '/etcdserverpb.Auth/UserChangePassword': ['/auth/user/changepw'],
  '/etcdserverpb.Auth/UserGrantRole': ['/auth/user/grant'],
  '/etcdserverpb.Auth/UserRevokeRole': ['/auth/user/revoke'],
  '/etcdserverpb.Auth/RoleAdd': ['/auth/role/add'],
  '/etcdserverpb.Auth/RoleGet': ['/auth/role/get'],
  '/etcdserverpb.Auth/RoleList': ['/auth/role/list'],
  '/etcdserverpb.Auth/RoleDelete': ['/auth/role/delete'],
  '/etcdserverpb.Auth/RoleGrantPermission': ['/auth/role/grant'],
  '/etcdserverpb.Auth/RoleRevokePermission': ['/auth/role/revoke'],
  // Coracle extensions.
  '/coracle.Cluster/MemberAddWithPromotion': ['/cluster/member/add-with-promotion'],
  '/coracle.Migration/Follow': ['/migration/follow'],
  '/coracle.Migration/State': ['/migration/state'],
  '/coracle.Migration/Transition': ['/migration/transition'],
  '/coracle.Migration/Replay': ['/migration/replay'],
  '/v3lockpb.Lock/Lock': ['/lock/lock'],
  '/v3lockpb.Lock/Unlock': ['/lock/unlock'],
  '/v3electionpb.Election/Campaign': ['/election/campaign'],
  '/v3electionpb.Election/Proclaim': ['/election/proclaim'],
  '/v3electionpb.Election/Leader': ['/election/leader'],
  '/v3electionpb.Election/Observe': ['/election/observe'],
  '/v3electionpb.Election/Resign': ['/election/resign'],
}

/** Returns a map from HTTP path to gRPC path. */
export function gatewayPaths(): ReadonlyMap<string, string> {
  const byPath = new Map<string, string>()
  for (const [rpc, paths] of Object.entries(PATHS))
    for (const path of paths) byPath.set(`/v3${path}`, rpc)
  return byPath
}

/** Rewrites a legacy `/v3beta/` path from etcd 3.3 to `/v3/`. */
export function withoutBeta(path: string): string {
  return path.startsWith('/v3beta/') ? `/v3/${path.slice('/v3beta/'.length)}` : path
}
