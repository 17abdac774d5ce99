#include "node/sim/dialogue_scripts.h"

namespace distdb::node_sim {

const char kConnectionScript[] = R"script(
redis PING; ping a; ECHO "b\x41 c"; SELECT 1; SELECT 0 => +PONG $1 a $4 bA c -ERR ~ +OK
redis CLIENT GETNAME; CLIENT SETNAME @u; CLIENT GETNAME => $-1 +OK $~ @u
redis CLIENT SETNAME "a b" => -ERR ~
redis CLIENT SETINFO LIB-NAME lib; CLIENT ID => +OK :<client>
redis CLIENT INFO; PING => $~ id=@client ~ name=@u ~ sub=0 psub=0 ~ multi=-1 ~ user=@user
  ~lib-name=lib lib-ver= resp=2 +PONG
redis2 CLIENT LIST; PING => ~id=@client ~ name=@u ~ +PONG
redis ACL WHOAMI; TIME => $~ @user *2 $10 1~ $~ ~
redis GET; GET a b; NONSENSE => -ERR wrong number ~ -ERR wrong number ~ -ERR unknown command ~
redis LPUSH a b => -ERR LPUSH: distdb supports only strings~
redis EXEC; DISCARD => -ERR EXEC without MULTI -ERR DISCARD without MULTI
redis MULTI; SET @u 1; GET; EXEC; GET @u => +OK +QUEUED -ERR wrong ~ -EXECABORT ~ $-1
redis MULTI; MULTI; EXEC => +OK -ERR MULTI calls can not be nested *0
redis COMMAND GETKEYS MSET a 1 b 2 => *2 $1 a $1 b
redis COMMAND INFO get mset; PING => *2 *10 $3 get :2 *2 +readonly +fast :1 :1 :1 ~ mset :-3
  *2 +write +denyoom :1 :-1 :2 ~ +PONG
redis CONFIG GET maxmemory => *2 $9 maxmemory $~ @memory
redis DISTDB.PUT @u v => $~ @id:<write>
redis2 DISTDB.GET @u AT_LEAST @id:@write; DISTDB.GET @u STALE => $1 v $1 v
redis OBJECT ENCODING @u; MEMORY USAGE @u; MEMORY USAGE @u- => $3 raw :~ $-1
redis RANDOMKEY => $~ ~
redis DISTDB.DELETE @u @u- => *2 $~ @id:~ :1
redis SLOWLOG RESET; SLOWLOG LEN => +OK :0
redis HELLO 4 => -NOPROTO ~
redis HELLO 3 => %7 $6 server $5 redis ~ proto :3 $2 id :@client ~ modules *0
redis GET @u; MGET @u; CONFIG GET databases => _ *1 _ %1 $9 databases $1 1
redis MULTI; RESET; QUIT => +OK +RESET +OK (closed)
redis2 *1; x => -ERR Protocol error~ (closed)
)script";

const char kSubscriberScript[] = R"script(
redis2 SUBSCRIBE __keyspace@0__:@u __keyspace@0__:b => *3 $9 subscribe ~:@u :1 *3 ~:b :2
redis3 PSUBSCRIBE __keyspace@0__:@u? => *3 $10 psubscribe ~ :1
redis2 GET a; PING => -ERR Can't execute ~ *2 $4 pong $0
redis SET @u 1; SET @u- 1 => +OK +OK
redis2 => *3 $7 message $~ __keyspace@0__:@u $3 set
redis3 => *4 $8 pmessage $~ __keyspace@0__:@u? $~ __keyspace@0__:@u- $3 set
redis4 SUBSCRIBE __keyevent@0__:del => *3 ~ :1
redis DEL @u => :1
redis2 => *3 $7 message $~ __keyspace@0__:@u $3 del
redis4 => *3 $7 message $18 __keyevent@0__:del $~ @u
etcd kv/deleterange key: "@u-" => OK deleted: 1
redis3 => *4 $8 pmessage ~:@u- $3 del
redis2 UNSUBSCRIBE __keyspace@0__:@u => *3 $11 unsubscribe ~:@u :1
redis SET @u 1 => +OK
redis2 UNSUBSCRIBE; PING => *3 $11 unsubscribe ~:b :0 +PONG
redis3 PUNSUBSCRIBE; PING => *3 $12 punsubscribe ~ :0 +PONG
)script";

const char kHttpScript[] = R"script(
http GET /livez => HTTP/1.1 200 ~ ok
http GET /health => HTTP/1.1 200 ~{"health":"true"}
http OPTIONS /health => HTTP/1.1 200 ~
http GET /version => HTTP/1.1 200 ~{"etcdserver":"3.5.24","etcdcluster":"3.5.24"}
http GET / => HTTP/1.1 200 ~Content-Type: text/html~
http GET /history => HTTP/1.1 200 ~application/json~
http GET /nothing => HTTP/1.1 404 ~
http POST /v3/kv/put | {"key":"aHR0cA==","value":"+/8=","other":[1]} => HTTP/1.1 200
  ~application/json~{"header":{"cluster_id":"@cluster","member_id":"@id"~}}
http POST /v3beta/kv/range | {"key":"aHR0cA==","serializable":true,"limit":1,"sort_order":"DESCEND"}
  => HTTP/1.1 200 ~"kvs":[{"key":"aHR0cA==",~"value":"+/8="}],"count":"1"}
http POST /v3/kv/range | {"key":"aHR0cA==","serializable":true,"countOnly":true}
  => HTTP/1.1 200 ~"},"count":"1"}
http POST /v3/kv/put | {"key": => HTTP/1.1 400 ~"code":3~
http POST /v3/kv/put | {"key":"?"} => HTTP/1.1 400 ~"code":3~
http POST /v3/kv/put | {} => HTTP/1.1 400 ~"code":3,"message":"etcdserver: key is not provided"}
http POST /v3/cluster/member/add | {} => HTTP/1.1 501 ~"code":12~
http POST /v3/kv/range; Origin: http://other.test | {"key":"YQ=="} => HTTP/1.1 403 ~
)script";

const char kCommandScript[] = R"script(
distdb put @u/a one => <token> exit 0
distdb get @u/a --at_least=@token => one exit 0
distdb put @u/b t\o => <token> exit 0
distdb list @u/ --escaped --at_least=@token => @u/a one @u/b t\\o exit 0
distdb delete @u/a => <token> exit 0
distdb get @u/a --at_least=@token => (nil) exit 1
distdb get => ~ exit 2
distdb get a --stael => ~--stale~ exit 2
local key @dir/node-@id/key.pem => @public exit 0
local check @dir/node.textproto => ~exit 0
)script";

const char kStatusScript[] = R"script(
redis DBSIZE => :@keys
redis INFO; PING => $~ node:@id mode:@mode ~ tcp_port:@port ~ maxmemory:@memory ~ loading:0
  ~ nodes:<nodes> nodes_up:~ db0:keys=@keys,expires=@expiring,~ +PONG
http GET /status => HTTP/1.1 200 ~"healthy":true,"node":@id,"mode":"@mode",
  ~"nodes":@nodes,"nodes_up":@nodes,~"faults_proven":0,~"keys":@keys,~"writes_paused":0,
  ~"memory_max":@memory,~"connected_clients":<clients>,"total_connections_received":<connections>,
  ~"total_commands_processed":<commands>,~"failed_sign_ins":<failures>,
  ~{"node":@id,"client_address":"~:@port",~"up":true,"filling":false,"disk_full":false,~
http GET /metrics => HTTP/1.1 200 ~ distdb_info{node="@id",mode="@mode"} 1 ~ distdb_healthy 1
  ~ distdb_nodes @nodes ~ distdb_keys @keys ~ distdb_memory_max_bytes @memory
  ~ distdb_clients @clients ~ distdb_client_connections_total @connections
  ~ distdb_commands_total @commands ~ distdb_failed_sign_ins_total @failures ~ distdb_disk_full 0 ~
distdb status => ~ healthy: yes ~ mode: @mode ~ nodes: @nodes nodes_up: @nodes ~ exit 0
distdb nodes => ~@id ~:@port up ~ exit 0
etcd cluster/member/list => OK ~ID: @id name: "node @id"~
etcd maintenance/alarm => OK
etcd maintenance/defragment => OK
)script";

const char kLeaderScript[] = R"script(
etcd maintenance/status => OK version: "3.5.24" dbSize: ~ leader: <leader> raftIndex: @revision
  raftTerm: <term> raftAppliedIndex: @revision ~
http GET /status => ~"leader":@leader,~"members":~{"node":@leader,~"leads":true~
http GET /metrics => ~ etcd_server_has_leader 1 ~
)script";

const char kRetentionScript[] = R"script(
distdb retention --max_age=30h --max_size=0 => ~ max_age_seconds: 108000 oldest_revision: @compacted
  revision: @revision exit 0
)script";

const char kLuaScript[] = R"script(
redis COMMAND GETKEYS EVAL s 1 a b => *1 $1 a
redis SCRIPT FLUSH; SCRIPT LOAD "return 1" => +OK $40 <sha>
redis SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db 00; EVALSHA @sha 0 => *2 :1 :0 :1
redis SCRIPT FLUSH; EVALSHA @sha 0 => +OK -NOSCRIPT ~
redis EVAL "return {KEYS[1], ARGV[1], #KEYS, 1.9, true, false, {ok = 'A'}, nil, 1}" 1 a b
  => *7 $1 a $1 b :1 :1 :1 $-1 +A
redis EVAL "return {redis.status_reply('A'), redis.error_reply('B c'), redis.sha1hex('return 1')}" 0
  => *3 +A -B c $40 @sha
redis EVAL "return 1" 2 a; EVAL "return (" 0; EVAL "a = 1" 0; EVAL "return io" 0
  => -ERR ~ -ERR ~ -ERR ~ -ERR ~
redis EVAL_RO "return redis.call('SET', KEYS[1], 1)" 1 @u; GET @u => -ERR ~ $-1
redis EVAL "#!lua flags=no-writes\nreturn redis.call('SET', KEYS[1], 1)" 1 @u => -ERR ~
redis EVAL "redis.call('SET', KEYS[1], 'a') redis.call('INCR', KEYS[1])" 1 @u; GET @u
  => -ERR value is not an integer ~ $1 a
redis MULTI; SET @u 4; EVAL "return redis.call('INCRBY', KEYS[1], 2)" 1 @u; GET @u; EXEC
  => +OK +QUEUED +QUEUED +QUEUED *3 +OK :6 $1 6
redis EVAL "return {cjson.encode(cjson.decode('[1,null]')), bit.band(6, 3), bit.tohex(255, 2)}" 0
  => *3 $8 [1,null] :2 $2 ff
redis EVAL "local s = ARGV[1] return {{s:find('%d+')}, {s:find('(', 1, true)}, {s:find('a', -7)},
  {s:match('^(%a*) (%b())()')}, {s:match('[^a-c ](.-)%s?1.$')}, {s:match('(a).*%1(.)')}}" 0
  "abc (a) 12" => *6 *2 :9 :10 *2 :5 :5 *2 :6 :6 *3 $3 abc $3 (a) :8 *1 $2 a) *2 $1 a $1 )
redis EVAL "local s = 'aba' return {{s:gsub('(a)', '%1%0', 1)}, {s:gsub('.', {a = 'c'})},
  {s:gsub('b', string.upper)}, {s:gsub('', '-')}, s:rep(2), ('%s%03d'):format(s, 7)}" 0
  => *6 *2 $4 aaba :1 *2 $3 cbc :3 *2 $3 aBa :1 *2 $7 -a-b-a- :4 $6 abaaba $6 aba007
redis EVAL "local t = {} for w in ('c ab b'):gmatch('%f[%w]%w') do t[#t + 1] = w end table.sort(t)
  return {table.concat(t, ','), pcall(error, 'e', 0)}" 0 => *3 $5 a,b,c $-1 $1 e
)script";

const char kEtcdErrorScript[] = R"script(
etcd kv/put key: "@u" value: "1" ignore_value: true => error 3 ~value is provided~
etcd kv/put key: "@u" lease: 99 => error 5 ~requested lease not found~
etcd kv/range key: "@u" revision: 99999999 => error 11 ~is a future revision~
grpc kv/range key: "@u" sort_order: 7 => error 3 etcdserver: invalid sort option
etcd kv/txn success { request_put { key: "@u" } } success { request_put { key: "@u" } }
  => error 3 ~duplicate key given in txn request~
etcd lease/grant TTL: 9000000001 => error 11 ~too large lease TTL~
etcd cluster/member/promote ID: 63 => error 5 ~member not found~
etcd maintenance/transfer-leadership targetID: 63 => error 9 ~bad leader transferee~
http POST /v3/lease/revoke | {"ID":"99"} => HTTP/1.1 404 ~"code":5~
)script";

const char kStreamScript[] = R"script(
grpc watch create_request { key: "@u" } => OK created: true
grpc +watch create_request { key: "@u-" } => OK watch_id: 1 created: true
grpc +watch cancel_request { } => OK canceled: true
redis MSET @u 1 @u- 2 => +OK
grpc +watch => OK watch_id: 1 events { kv { key: "@u-" ~ version: 1 value: "2" } }
grpc +watch progress_request { } => OK watch_id: -1
grpc2 /etcdserverpb.KV/RangeStream key: "@u" range_end: "@u." limit: 1
  => range_response { ~kvs { key: "@u" ~ value: "1" } more: true count: 2 }
redis2 SUBSCRIBE __keyevent@0__:expired => *3 ~ :1
redis PEXPIRE @u- 200 => :1
grpc +watch => OK watch_id: 1 events { type: DELETE kv { key: "@u-" mod_revision: ~ } }
redis2 => *3 $7 message ~ @u-
)script";

const char kElectionScript[] = R"script(
etcd lease/grant TTL: 100000 => OK ID: <lease> TTL: 100000
etcd election/leader name: "@u" => error ~no leader~
etcd election/campaign name: "@u" lease: @lease value: "a"
  => OK leader { name: "@u" key: "@u/<own>" rev: <created> lease: @lease }
etcd2 election/observe name: "@u" => OK kv { key: "@u/@own" ~ value: "a" lease: @lease }
etcd election/proclaim leader { key: "@u/@own" rev: 1 lease: @lease } => error ~not leader~
etcd election/proclaim leader { key: "@u/@own" rev: @created lease: @lease } value: "b" => OK
etcd2 +election/observe => OK kv { key: "@u/@own" ~ value: "b" lease: @lease }
etcd election/leader name: "@u"
  => OK kv { key: "@u/@own" create_revision: @created ~ version: 2 value: "b" lease: @lease }
etcd election/resign leader { key: "@u/@own" rev: @created lease: @lease } => OK
etcd kv/range key: "@u/@own" => OK
etcd lock/lock name: "@u" lease: @lease => OK key: "@u/@own"
etcd lease/timetolive ID: @lease => OK ID: @lease TTL: ~ grantedTTL: 100000
etcd lock/unlock key: "@u/@own" => OK
etcd kv/range key: "@u/@own" => OK
)script";

const char kFlushScript[] = R"script(
redis FLUSHALL NOW => -ERR syntax error
redis SET @u 1; FLUSHDB ASYNC; GET @u; KEYS *; RANDOMKEY => +OK +OK $-1 *0 $-1
redis DBSIZE => :0
)script";

const char kEndpointScript[] = R"script(
distdb backup @u => ~signature~ exit 0
distdb verify @u --node=@endpoint => ~ exit 0
distdb verify @u --node=1 => ~ exit 1
etcd auth/user/add name: "@u" password: "secret" => error ~
)script";

const char kPasswordScript[] = R"script(
redis:nobody GET a; AUTH @user wrong; SET a 1; HELLO 2 AUTH @u @password; DBSIZE
  => -NOAUTH ~ -WRONGPASS ~ -NOAUTH ~ -WRONGPASS ~ -NOAUTH ~
redis:nobody HELLO 2 AUTH @user @password; GET @u; RESET; GET @u => *14 ~ $-1 +RESET -NOAUTH ~
etcd:nobody kv/range key: "a" => error 3 ~user name is empty~
etcd:nobody lease/grant TTL: 5 => error ~
etcd:nobody auth/authenticate name: "@user" password: "wrong" => error 3 ~authentication failed~
http POST /v3/kv/range; Authorization: forged | {"key":"YQ=="} => HTTP/1.1 401 ~"code":16~
)script";

const char kAddUserScript[] = R"script(
etcd auth/role/add name: "@u" => OK
etcd auth/role/add name: "@u" => error 9 ~role name already exists~
etcd auth/role/grant name: "@u" perm { key: "note" range_end: "notf" } => OK
etcd auth/role/grant name: "@u" perm { permType: WRITE key: "w@u" } => OK
etcd auth/role/grant name: "@u" perm { permType: READWRITE key: "y@u" range_end: "z" } => OK
etcd auth/user/add name: "@guest" password: "@secret" => OK
etcd auth/user/grant user: "@guest" role: "@u" => OK
etcd auth/user/get name: "@guest" => OK roles: "@u"
etcd auth/role/get role: "@u" => OK perm { key: "note" range_end: "notf" }
  perm { permType: WRITE key: "w@u" } perm { permType: READWRITE key: "y@u" range_end: "z" }
)script";

const char kDeleteUserScript[] = R"script(
etcd auth/role/revoke role: "@u" key: "y@u" range_end: "z" => OK
etcd auth/role/get role: "@u" => OK perm { key: "note" range_end: "notf" }
  perm { permType: WRITE key: "w@u" }
etcd auth/role/delete role: "@u" => OK
etcd auth/user/get name: "@guest" => OK
etcd auth/user/delete name: "@guest" => OK
etcd auth/user/get name: "@guest" => error 9 ~user name not found~
)script";

const char kReaderScript[] = R"script(
redis:guest GET note@u; ACL WHOAMI => $-1 $~ @guest
redis:guest SET note@u 1; GET notf; MGET note w@u; KEYS *; SCAN 0; DISTDB.BACKUP 0
  => -NOPERM ~ -NOPERM ~ -NOPERM ~ -NOPERM ~ -NOPERM ~ -NOPERM ~
redis:guest GETSET w@u 1; SET w@u 1 GET => -NOPERM ~ -NOPERM ~
redis:guest EVAL "return redis.call('GET', 'probe')" 0 => -~
redis:guest PSUBSCRIBE __keyspace@0__:*@u => *3 ~ :1
redis SET @u 1 => +OK
redis:guest PING => *2 $4 pong $0
etcd:guest kv/range key: "note@u" range_end: "note@u." serializable: true => OK
etcd:guest kv/range key: "note" range_end: "p" => error 7 ~permission denied~
etcd:guest kv/put key: "note@u" => error 7 ~permission denied~
etcd:guest kv/deleterange key: "note@u" => error 7 ~permission denied~
etcd:guest maintenance/transfer-leadership targetID: 63 => error 7 ~permission denied~
etcd:guest maintenance/snapshot => error 7 ~
)script";

const char kClientListScript[] = R"script(
redis CLIENT SETNAME @u; CLIENT SETINFO LIB-VER 7; CLIENT ID => +OK +OK :<client>
redis2 CLIENT SETNAME sub@u; PSUBSCRIBE __key*@u => +OK *3 ~ :1
redis CLIENT LIST TYPE normal; PING => ~ name=@u ~lib-ver=7 ~+PONG
redis CLIENT LIST TYPE pubsub; PING => ~ name=sub@u ~ sub=0 psub=1 ~+PONG
redis CLIENT LIST TYPE replica; CLIENT LIST ID @client; PING => $0 $~ id=@client ~+PONG
redis CLIENT NO-EVICT on; CLIENT NO-TOUCH x; CLIENT ID 1; CLIENT X => +OK -ERR ~ -ERR ~ -ERR ~
redis ROLE; CONFIG SET a b; ACL LIST => *3 $6 master :0 *0 -ERR ~ -ERR ~
redis MSET @u/a 1 @u/b 2 @u/c 3; KEYS @u/[^b]; KEYS @u/?x => +OK *2 $~ @u/a $~ @u/c *0
redis DISTDB.LIST @u/ @u/b 1; PING => ~@u/b $1 2 ~PONG
redis DEL @u/a @u/b @u/c @u/d => :3
)script";

const char kAbandonedCallsScript[] = R"script(
etcd lease/grant TTL: 100000 => OK ID: <first> TTL: 100000
etcd lease/grant TTL: 100000 => OK ID: <second> TTL: 100000
etcd lock/lock name: "@u" lease: @first => OK key: "<owner>"
grpc watch create_request { key: "@u/" range_end: "@u0" } => OK created: true
etcd2 &lock/lock name: "@u" lease: @second => (closed)
grpc +watch => OK events { kv { ~ lease: @second } }
grpc +watch => OK events { type: DELETE ~
etcd kv/range key: "@u/" range_end: "@u0" => OK kvs { key: "@owner" ~ } count: 1
etcd3 lease/keepalive ID: @second => OK ID: @second TTL: 100000
etcd lease/revoke ID: @second => OK
etcd4 lease/keepalive ID: @second => OK ID: @second
etcd lease/revoke ID: @first => OK
)script";

const char kInitScript[] = R"script(
local init --dir=@u --mode=ordered --endpoints=1 --memory_max=64MiB --quota=1GiB --value_max=2MiB
  --base_port=8001 --http_base_port=9001 --client_tls
  => The mode is ordered: ~ Nodes 1 to 4 vote. ~ up to 1GiB.
  Warning: a memory_max of 64 MiB cannot hold ~ 1024 MiB~ --addr=127.0.0.1:8005
  --tls_ca=@u/for-app/ca.pem ~ --config=@u/node-1.textproto ~ --config=@u/node-5.textproto exit 0
file @u/node-2.textproto => ~ node_id: 2 ~mode: ORDERED ~ value_bytes_max: 2097152
  ~ memory_max: 67108864 ~ id: 4 peer_address: "127.0.0.1:8104" client_address: "127.0.0.1:8004"
  ~ http_address: "127.0.0.1:9002" ~client_tls: true ~
local check @u/node-2.textproto --memory_max=1GiB
  => @u/node-2.textproto: node 2 of 4 would start exit 0
local certificate @u/node-1.textproto => ~-----BEGIN CERTIFICATE----- <ca> -----END~ exit 0
file @u/ca.pem => ~@ca~
local key @u/new.pem => ~ed25519:<new>=~exit 0
local key @u/new.pem => ed25519:@new= exit 0
local init --dir=@u-h --mode=raft --hosts=10.1.1.1,10.1.1.2
  => The mode is raft: ~ With 2 nodes, ~ --addr=10.1.1.1:7001
  --tls_ca=@u-h/ca.pem --password_file=@u-h/password ~ ssh root@10.1.1.1 ~node-1.textproto
  ~ ssh root@10.1.1.2 ~node-2.textproto~ found --dir=@u-h exit 0
local init --dir=@u-f --nodes=1 --base_port=0
  => The mode is ordered: ~ --mode chooses another. ~ --discover=multicast exit 0
local init --dir=@u-k --kubernetes --mode=raft --namespace=db --name=kv --storage=20GiB
  --storage_class=fast --image=i:1 --memory_max=1GiB
  => The mode is raft: ~ Clients use TLS at kv.db.svc, ~ exit 0
file @u-k/kubernetes.yaml => ~ name: "kv-peers" namespace: "db" ~ publishNotReadyAddresses: true
  ~{name: peer, port: 7101}~{name: etcd, port: 2379, targetPort: http}~ maxUnavailable: 1
  ~ kind: StatefulSet metadata: name: "kv-3" ~ serviceName: "kv-peers" ~ image: "i:1"
  ~ limits: {memory: 2048Mi} ~ secretName: "kv-3" ~ storageClassName: "fast" ~{storage: 20480Mi}
)script";

const char kBadInputScript[] = R"script(
local stauts => distdb: unknown command "stauts"~ exit 2
local help put => usage: distdb put ~ --expires_in=DURATION ~ exit 0
local init --dir=@u --nodes=65 => ~ use 1 to 64 exit 2
local init --dir=@u --mode=rafd => ~ use bracha, broadcast, ordered or raft exit 2
local init --dir=@u --memory_max=5XB => ~ use for example --memory_max=64MiB exit 2
local init --dir=@u --hosts=10.0.0.1,10.0.0.1 => ~ is listed twice~ exit 2
local init --dir=@u --mode=raft --endpoints=1 => ~ needs --mode=ordered exit 2
local init --dir=@u --http_base_port=7101 => ~ is already a client or peer port~ exit 2
local init --dir=@u --kubernetes --name=1 => ~ must begin with a letter exit 2
local init --dir @u --nodes 2 => ~ exit 0
local init --dir=@u => ~ already exists~ exit 2
local check @u/none => ~ No such file or directory~ exit 2
local check @u/node-2.textproto --key_file=@u/node-1/key.pem => ~ holds the private key of ~ exit 2
local check @u/node-2.textproto --segment_size=65535 => ~ use 64KiB to 1GiB exit 2
local check @u/node-2.textproto --segment_size=1GiB => ~ would start exit 0
local check @u/node-2.textproto --election_timeout=5 => ~ --election_timeout=250ms exit 2
local user a --rights=reed => ~ is not a permission~ exit 2
local get a --addr=127.0.0.1:1 => ~refused~ exit 1
file @u/bad | node_idd: 1 => OK
local check @u/bad => distdb: @u/bad:1:1: ~ did you mean "node_id"? exit 2
local restore @u/bad --dir=@u => ~ corrupted at byte 0~ exit 2
)script";

const char kInstallationScript[] = R"script(
local init --dir=@u --mode=raft --nodes=1 --base_port=8001 --http_base_port=8201 => ~ exit 0
local &serve --config=@u/node-1.textproto --log_format=json => OK
sleep => OK
output => ~{"time":"20~Z","level":"info","node":1,"event":"serving","message":"serving clients on
  127.0.0.1:8001 and peers on 127.0.0.1:8101 (raft, node 1 of 1~
local serve --config=@u/node-1.textproto => ~ is in use by another ~ exit 1
port 8001 => OK
local put a 1 --expires_in=2h --dir=@u => 1:~ exit 0
redis TTL a; GET b; INCRBY a x => :7~ $-1 -ERR ~
redis INFO commandstats; PING => ~cmdstat_get:calls=1,~,rejected_calls=0,failed_calls=0
  ~cmdstat_incrby:calls=0,~,rejected_calls=1,~cmdstat_ttl:calls=1,~PONG
http POST /v3/kv/put | {"key":"Yg==","value":"Mg=="} => HTTP/1.1 200 ~"revision":"<before>"~
http GET /metrics => ~ etcd_server_is_leader 1 ~ etcd_server_proposals_failed_total 0
  ~ etcd_server_proposals_pending 0 ~ distdb_nodes_needed 1 ~ distdb_keys 2 ~ distdb_clients 1
  ~ distdb_etcd_requests_total{method="range"} 0 distdb_etcd_requests_total{method="put"} 1 ~
local status --json --dir=@u => {"summary":"1 of 1 node up~"healthy":true,~"keys":2,~} exit 0
local members --dir=@u => cluster=~ list=0 change: none 1 127.0.0.1:8001 up leads since=init
  peer=127.0.0.1:8101 key=~ exit 0
local backup @u/saved --dir=@u => ~ bytes, verified exit 0
local backup @u/saved --dir=@u => ~ exit 2
local restore @u/saved --dir=@u => ~ holds 2 keys~ exit 2
file @u/secret | @longest => OK
local user reader --rights=read --keys=a* --password_file=@u/secret => ~users {<reader>}~exit 0
file @u/node-1.textproto | users {@reader} => OK
local reload @pid => ~exit 0
redis2 GET a; AUTH reader @longest; GET a; GET b; SET a 2; DISTDB.BACKUP 0
  => -NOAUTH ~ +OK $1 1 -NOPERM ~ -NOPERM ~ -NOPERM ~
local get a --user=reader --password_file=@u/secret --dir=@u => 1 exit 0
output stop => ~"event":"draining"~"event":"closed"~ exit 0
local backup @u/offline --data_dir=@u/node-1 --config=@u/node-1.textproto
  => ~ bytes, verified exit 0
)script";

}  // namespace distdb::node_sim
