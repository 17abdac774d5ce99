// Decision: the kinds of things that a run decides.
//
// The numbers are part of what a seed means and of tapes: never reuse or change
// one, add new ones at the end of their group.

#ifndef DISTDB_SIM_CHOICE_DECISION_H_
#define DISTDB_SIM_CHOICE_DECISION_H_

#include <cstdint>

namespace distdb::sim {

enum class Decision : uint16_t {
  kNone = 0,

  // The shape of a run and its swarm, once per run (draw_plan.cc).
  kNodes = 1,
  kMode = 2,
  kWindow = 3,
  kLiarCount = 4,
  kWhoLies = 5,
  kDeadCount = 6,
  kWhoDies = 7,
  kOperationCount = 8,
  kKeyCount = 9,
  kActiveTime = 10,
  kClockSkew = 11,
  kLiarOperations = 12,
  kRetainedMemory = 13,

  // How hard each fault is, once per run.
  kLossHardness = 20,
  kDuplicationHardness = 21,
  kReordering = 22,
  kDelayHardness = 23,
  kCrashCount = 24,
  kVoteCrashHardness = 25,
  kDiskCrashHardness = 26,
  kPartitionCount = 27,
  kDiskSpeed = 28,
  kDiskWait = 29,
  kDiskJitter = 30,
  kJitter = 31,
  kConnectTime = 32,
  kChanceCrashes = 33,

  // Per node or link, once per run.
  kLinkDelay = 40,
  kWallOffset = 41,
  kCrashTime = 42,
  kDownTime = 43,
  kDeathTime = 44,
  kPartitionTime = 45,
  kPartitionLength = 46,
  kPartitionSide = 47,
  kWhoCrashes = 48,
  kRestartTime = 49,

  // Client operations, by index.
  kOperationTime = 60,
  kOperationNode = 61,
  kOperationKind = 62,
  kOperationKey = 63,
  kOperationSize = 64,
  kReadToken = 65,
  kLiarOperationTime = 66,

  // Messages, by identity.
  kMessageLost = 80,
  kMessageDuplicated = 81,
  kMessageDelay = 82,
  kDuplicateDelay = 83,
  kArrivalRank = 84,

  // A node's channels, disk and loop.
  kConnectDelay = 100,
  kDisconnectDelay = 101,
  kFsyncWait = 102,
  kFsyncTime = 103,
  kLoadTime = 104,
  kTurnTime = 105,
  kSurvivingRecords = 106,
  kCrashWhileSending = 107,
  kReachedBeforeCrash = 108,
  kCrashAtFsync = 109,
  kRestartDelay = 110,
  kCrashDuringFsync = 111,
  kCrashMoment = 112,

  // Liars.
  kStrategy = 120,
  kVariant = 121,
  kLieVote = 122,
  kLieDelay = 123,
  kLieRepeats = 124,
  kLieAnswer = 125,
  kLieWatermark = 126,
  kLieSendDelay = 127,
  kChosenNode = 128,
  kMalformed = 129,
  kForgedSend = 130,
  kPersistent = 131,
  kLieSend = 132,
  kLieAfterRestart = 133,
  kLieStamp = 135,

  // More faults, per run and by index.
  kFullDiskCount = 140,
  kFullDiskNode = 141,
  kFullDiskTime = 142,
  kFullDiskLength = 143,
  kPartitionIsOneWay = 144,
  kClockJumpCount = 145,
  kClockJumpNode = 146,
  kClockJumpTime = 147,
  kClockJumpBy = 148,
  kDriftHardness = 149,
  kClockDrift = 150,
  kPauseCount = 151,
  kPauseNode = 152,
  kPauseTime = 153,
  kPauseLength = 154,
  kStepTimeHardness = 155,
  kStepTime = 156,
  kAmnesiacCount = 157,
  kWhoForgets = 158,
  kAmnesiaTime = 159,
  kAmnesiaLength = 160,
  kWire = 161,
  kCorruptionHardness = 162,
  kMessageCorrupted = 163,
  kCorruptByte = 164,
  kCorruptBits = 165,

  // More of the liars' (sim/adversary/).
  kAdversary = 220,  // By the number of its name, once per run.
  kForgedVotes = 221,
  kForgedAhead = 222,
  kForgedDelay = 223,
  kLieAnswerDelay = 224,
  kFalseDelivery = 225,
  kFalseDeliveryHow = 226,
  kFalseDeliveryDelay = 227,
  kOtherStoryDelay = 228,
  kReplay = 229,
  kReplayAge = 230,
  kReplayWhich = 231,
  kReplayTo = 232,
  kReplayDelay = 233,
  kMutation = 234,
  kMutationField = 235,
  kMutationValue = 236,
  kMutationTo = 237,
  kMutationDelay = 238,
  kFloodTo = 239,
  kFloodKind = 240,
  kFloodOrigin = 241,
  kFloodSeq = 242,
  kFloodPlace = 243,
  kFloodDigest = 244,
  kFloodSize = 245,
  kFloodDelay = 246,
  kTwinSides = 247,
  kSchedulerWay = 248,
  kSchedulerHalf = 249,
  kSchedulerVictim = 250,
  kFloodEpoch = 251,
  kTrick = 252,
  kTrickVictim = 253,
  kTrickWay = 254,
  kTamperLength = 255,
  kTamperRule = 256,
  kTamperWithTricks = 257,

  // Whom the liveness phase leaves out, once per run.
  kLeftOutCount = 260,
  kWhoIsLeftOut = 261,
  kHowLeftOut = 262,

  // Rare-event points of core: how often each strikes, and whether it does.
  kRareEventHardness = 263,
  kRareEvent = 264,

  kOperationBurst = 265,

  // After how many bytes of log a snapshot begins, once per run.
  kSnapshotBytes = 266,
  // How many bytes per origin may be in flight, once per run.
  kWindowBytes = 267,
  // Whether a flood is of the liar's own stream, and what it pulls.
  kFloodOwn = 268,
  kFloodPull = 269,
  kFloodPulled = 270,
  // The numbers that a flood's message carries in place of a digest.
  kFloodNumber = 341,
  // How much is kept for members that lack it, once per run.
  kRetainedBytes = 271,

  // Reads beyond those among the operations: how many, once per run, and each.
  kMoreReads = 272,
  kMoreReadTime = 273,
  kMoreReadNode = 274,
  kMoreReadKind = 275,
  kMoreReadKey = 276,

  // Of mode raft, once per run.
  kElectionTimeout = 290,
  kNewNodesAsk = 291,
  // Disks that hang, nodes with one link, nodes that crash as they have voted,
  // and leaders that are cut off as clients ask them.
  kHungDiskCount = 292,
  kHungDiskNode = 293,
  kHungDiskTime = 294,
  kHungDiskLength = 295,
  kBridge = 296,
  kBridgeTime = 297,
  kBridgeLength = 298,
  kVoterCrashes = 330,
  kVoterCrashTime = 331,
  kLeaderIsCutOff = 332,
  kLeaderCutTime = 333,
  kLeaderCutLength = 334,
  kLeaderCutHow = 335,
  kIsQuiet = 336,
  kKilledLeaders = 337,
  kKilledLeaderTime = 338,
  kSomeKeysExpire = 339,
  kKeyExpiry = 340,

  // Budgets and time-outs, once per run.
  kPayloadBytes = 300,
  kWaitingBytes = 301,
  kWaitingReadsBytes = 302,
  kSnapshotChunk = 303,
  kTimeOut = 304,
  kTransfers = 305,
  kScrubInterval = 306,
  kForgetInterval = 307,
  kDecidesEarly = 308,

  // What is asked after the healing, many keys at once, and what is as large as
  // it may be or larger.
  kLaterRequests = 310,
  kLoadInterval = 311,
  kLoadAtLeast = 312,
  kLoadRequest = 313,
  kBulk = 314,
  kBulkNode = 315,
  kBulkTime = 316,
  kLongValues = 317,
  kLongValue = 318,
  kLargest = 319,
  kLargestNode = 320,
  kLargestTime = 321,
  kTransactionCount = 322,
  kTransactionKind = 323,
  kTransactionKey = 324,
  kTransactionNode = 325,
  kTransactionTime = 326,
  kTransactionExpiry = 327,
  // Whether some keys begin with others, once per run.
  kNestedKeys = 342,
  // Transactions on keys that expire, and those that clients seldom ask for.
  kLapsingCount = 343,
  kLapsingKind = 344,
  kLapsingKey = 345,
  kLapsingNode = 346,
  kLapsingTime = 347,
  kLapsingExpiry = 348,
  // What nodes are asked for as they come back with less on their disk.
  kWritesAfterLoss = 349,
  kWriteAfterLossTime = 350,
  // What a run with etcd clients is like.
  kEtcdWorkload = 381,
  // Whether a change of the members switches the entry format.
  kFormatSwitch = 382,
  // Whether nodes are configured anew as they start again, and how.
  kConfigChanges = 351,
  kLaterConfig = 352,
  // Leaders that are cut off with some others, one after the other.
  kLeadersInTurn = 353,
  kLeaderTurnTime = 354,
  kLeaderTurnLength = 355,
  // Requests of etcd's API.
  kEtcdCount = 356,
  kEtcdTime = 357,
  kEtcdNode = 358,
  kEtcdRequest = 359,
  kEtcdLate = 360,

  // How the members change.
  kChange = 370,
  kChangeCount = 371,
  kChangedNode = 372,
  kChangeAtOnce = 373,
  kChangeTime = 374,
  kNewMachineTime = 375,
  kHandOverCount = 376,
  kHandOverNode = 377,
  kHandOverTime = 378,
  kChangeCut = 379,
  kChangeCutLength = 380,
  kChangeHow = 383,
  kOldMachineReturns = 384,

  // Disks, networks, joins and clocks, continued.
  kWriteWait = 170,
  kDiskWriteWait = 171,
  kWriteCrashHardness = 172,
  kCrashBeforeWrite = 173,
  kCrashAfterWrite = 174,
  kProcessCrashShare = 175,
  kCrashIsOfProcess = 176,
  kPlannedCrashIsOfProcess = 177,
  kHowForgets = 178,
  kDiskBytes = 179,
  kTailDamage = 180,
  kTailLooksLike = 181,
  kDamagedPlace = 182,
  kFsyncFailureHardness = 183,
  kFsyncFails = 184,
  kLiedFsync = 185,
  kPartitionUnderWay = 186,
  kDelayShapes = 187,
  kDelayShape = 188,
  kSlowLinkHardness = 189,
  kSlowLink = 190,
  kBandwidthHardness = 191,
  kBandwidth = 192,
  kBacklog = 193,
  kJoinCount = 194,
  kWhoJoins = 195,
  kJoinTime = 196,
  kFalseClockCount = 197,
  kWhoseClockIsFalse = 198,
  kFalseClockJumps = 199,
  kFalseClockTime = 200,
  kFalseClockBy = 201,
  kDiskDiscards = 202,
  kReadFailureHardness = 203,
  kReadFails = 204,
  kCall = 205,

  kCommandLie = 390,
  kIntruder = 391,
  kForgedPromotion = 392,

  kTamperDensity = 400,
  kTamperReaction = 401,
  kKeepsTricks = 402,
  kTampers = 403,
  kFourNodes = 404,
  kHours = 405,
  kOrderedLimit = 406,
  kMessagesOutliveRestarts = 407,
  kLostKind = 408,
  kByzantineLeader = 409,
  kHasProbes = 410,
  kCrashLoop = 411,
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHOICE_DECISION_H_
