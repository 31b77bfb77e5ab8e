/* The options and help of `firn images`. */

#include "cli/client/resolve.h"
#include "cli/client/signer.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/import.h"
#include "cli/cmd/rollouts.h"

static const struct opt add_options[] = {
    {"os", 0, "NAME", OPT_NOTHING, "operating system, such as linux"},
    {"arch", 0, "NAME", OPT_NOTHING, "processor architecture, such as amd64"},
    {"description", 0, "TEXT", OPT_NOTHING, "description of the version"},
    {"label", 'l', "KEY=VALUE", OPT_NOTHING,
     "additional metadata; can be repeated"},
    {"copies", 0, "N", OPT_NOTHING, "number of replicas, all or auto"},
    SIGNER_OPT_SIGN,
    SIGNER_OPT_UNSIGNED,
    {"checksum", 0, "SUM", OPT_NOTHING,
     "SHA-256 or SHA-512 of a URL, or its sums file"},
    IMPORT_OPTIONS,
    {"authfile", 0, "FILE", OPT_FILES,
     "for a registry: the config.json of docker login"},
    {"no-unpack", 0, NULL, OPT_NOTHING,
     "keep a compressed file or an archive as it is"},
    {"if-changed", 0, NULL, OPT_NOTHING,
     "for a URL: add nothing if it equals the latest"},
    RESOLVE_OPT_OWNER,
    {0},
};

static const struct opt commit_options[] = {
    {"os", 0, "NAME", OPT_NOTHING,
     "operating system; default: that of the base"},
    {"arch", 0, "NAME", OPT_NOTHING, "architecture; default: that of the base"},
    {"description", 0, "TEXT", OPT_NOTHING, "description of the version"},
    {"label", 'l', "KEY=VALUE", OPT_NOTHING,
     "add or replace a label; can be repeated"},
    {"copies", 0, "N", OPT_NOTHING, "number of replicas, all or auto"},
    SIGNER_OPT_SIGN,
    SIGNER_OPT_UNSIGNED,
    {0},
};

static const struct opt ls_options[] = {
    {"os", 0, "NAME", OPT_NOTHING,
     "list only images for this operating system"},
    {"arch", 0, "NAME", OPT_NOTHING, "list only images for this architecture"},
    {"label", 'l', "KEY[=VALUE]", OPT_NOTHING,
     "list only images with this label"},
    {"format", 0, "FORMAT", OPT_NOTHING,
     "list only raw, qcow2, vmdk, vhdx or iso"},
    {"in-use", 0, NULL, OPT_NOTHING, "list only images that VMs use"},
    {"overlays", 0, NULL, OPT_NOTHING, "list the registered overlays instead"},
    {"doubtful", 0, NULL, OPT_NOTHING,
     "list removed versions that moved overlays may need"},
    {"refused", 0, NULL, OPT_NOTHING,
     "list versions without a trusted signature instead"},
    {0},
};

static const struct opt get_options[] = {
    {"output", 'o', "FILE", OPT_FILES,
     "write or replace FILE; \"-\" is standard output"},
    {"force", 'f', NULL, OPT_NOTHING,
     "replace a file that differs, or a device's data"},
    {"keep", 'k', NULL, OPT_NOTHING,
     "keep on the node; write a file only with -o"},
    {"detach", 'd', NULL, OPT_NOTHING,
     "start the transfer, print its id and exit"},
    {"peer", 'p', "ID@IP:PORT", OPT_NOTHING,
     "also try this node; can be repeated"},
    {"priority", 0, "LEVEL", OPT_NOTHING, "low, normal, high or critical"},
    {"max-rate", 0, "RATE", OPT_NOTHING,
     "speed limit, such as 10MB/s or 500KiB/s"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "cancel the transfer after this time"},
    {0},
};

static const struct opt promote_options[] = {
    {"from", 0, "VERSION", OPT_NOTHING,
     "fail unless the channel now points at VERSION"},
    SIGNER_OPT_SIGN,
    SIGNER_OPT_EXPIRES,
    SIGNER_OPT_UNSIGNED,
    {"wait", 0, NULL, OPT_NOTHING,
     "then wait until the rollout's targets have it"},
    {"preload", 0, NULL, OPT_NOTHING,
     "move the channel only when all targets have it"},
    {"timeout", 0, "TIME", OPT_NOTHING, "wait at most this long (30m)"},
    ROLLOUT_OPT_TOLERATE,
    ROLLOUT_OPT_ALLOW_OFFLINE,
    {0},
};

static const struct opt rollout_options[] = {
    {"where", 0, "KEY=VALUE", OPT_NOTHING,
     "the targets have this label; can be repeated"},
    {"on", 0, "NODE", OPT_NODES, "this node is a target; can be repeated"},
    {"all", 0, NULL, OPT_NOTHING, "all nodes are targets"},
    {"background", 0, NULL, OPT_NOTHING, "use only spare network capacity"},
    {"foreground", 0, NULL, OPT_NOTHING, "undo --background"},
    {"status", 0, NULL, OPT_NOTHING, "show each target; this is the default"},
    {"pause", 0, NULL, OPT_NOTHING, "stop the downloads on all targets"},
    {"resume", 0, NULL, OPT_NOTHING, "continue the downloads"},
    {"remove", 0, NULL, OPT_NOTHING, "end the rollout"},
    {"wait", 0, NULL, OPT_NOTHING, "wait until all targets have the version"},
    {"timeout", 0, "TIME", OPT_NOTHING, "wait at most this long (30m)"},
    ROLLOUT_OPT_TOLERATE,
    ROLLOUT_OPT_ALLOW_OFFLINE,
    {0},
};

static const struct opt sign_options[] = {
    SIGNER_OPT_SIGN,
    {"hash", 0, "HASH", OPT_NOTHING, "sign only the content with this hash"},
    {0},
};

static const struct opt url_options[] = {
    {"nbd", 0, NULL, OPT_NOTHING,
     "print the address on the NBD server of the node"},
    {0},
};

static const struct opt overlay_options[] = {
    {"nbd", 0, NULL, OPT_NOTHING, "fail if the VM cannot read through NBD"},
    {"http", 0, NULL, OPT_NOTHING,
     "read through HTTP even if NBD is available"},
    {"token", 0, "TOKEN", OPT_NOTHING,
     "token for the VM, if HTTP requires a login"},
    {"token-file", 0, "FILE", OPT_FILES,
     "read the token from FILE; \"-\" is standard input"},
    {"temporary", 0, NULL, OPT_NOTHING,
     "promise that FILE will be deleted, and never moved"},
    {"register", 0, NULL, OPT_NOTHING, "register FILE, which already exists"},
    {"unregister", 0, NULL, OPT_NOTHING,
     "end the registration of each FILE or ID"},
    {0},
};

static const struct opt copies_options[] = {
    {"where", 0, "KEY=VALUE", OPT_NOTHING,
     "use only nodes with this label; can be repeated"},
    {"spread", 0, "KEY", OPT_NOTHING,
     "spread by this label (default: site), or \"\""},
    {"min", 0, "N", OPT_NOTHING,
     "auto: replicas of an unused version; default 2"},
    {"unused-after", 0, "TIME", OPT_NOTHING,
     "auto: how long a use counts; default 7d"},
    {0},
};

static const struct opt keep_options[] = {
    {"last", 0, "N", OPT_NOTHING, "keep the N highest versions"},
    {"delete-unsigned", 0, NULL, OPT_NOTHING,
     "also delete old versions refused as unsigned"},
    {"dry-run", 'n', NULL, OPT_NOTHING, "show the result, and delete nothing"},
    {0},
};

static const struct opt prefetch_options[] = {
    {"on", 0, "NODE", OPT_NODES, "fetch to this node; can be repeated"},
    {"all", 'a', NULL, OPT_NOTHING, "fetch to all nodes"},
    {"priority", 0, "LEVEL", OPT_NOTHING,
     "low (default), normal, high or critical"},
    {"deadline", 0, "SECONDS", OPT_NOTHING,
     "stop unfinished transfers after this time"},
    {0},
};

static const struct opt rm_options[] = {
    {"hash", 0, "HASH", OPT_NOTHING,
     "if a version has a conflict, delete only this hash"},
    {"force", 'f', NULL, OPT_NOTHING,
     "also unregister the overlays of the version"},
    {0},
};

static const struct cmd images_subcommands[] = {
    {.name = "images add",
     .synopsis = "NAME:VERSION FILE",
     .summary = "add a version of an image",
     .help =
         "Add FILE as a version of an image. FILE is a local file, \"-\" for\n"
         "standard input, or a tag, file name or hash that the node knows. A\n"
         "file that is on another node is fetched first. A local file may be "
         "a\n"
         "block device, such as the snapshot of a volume. If the file\n"
         "changes while it is read, the command fails and adds no version.\n"
         "Writes through a memory mapping can go unnoticed.\n"
         "\n"
         "If FILE is an http, https or oci URL, the node downloads and "
         "unpacks\n"
         "it once for the cluster, and continues if firn is interrupted. SUM "
         "is\n"
         "sha256:HEX, sha512:HEX, or the URL of a file such as SHA512SUMS.\n"
         "From a tar, zip, OVA or Vagrant box, the only disk is extracted. A\n"
         "local file is unpacked only with --unpack, --member or --convert.\n"
         "\n"
         "The content of a version never changes. A file whose name ends in\n"
         ".qcow2, .vmdk, .vhdx or .iso must have that format and must not\n"
         "depend on other files.\n"
         "\n"
         "  firn images add debian:12.4 debian.qcow2 --os linux --arch amd64",
     .options = add_options,
     .min_args = 1,
     .max_args = 3,
     .complete = OPT_FILES,
     .can_fail_over = true,
     .exec = cmd_images_add},
    {.name = "images import",
     .synopsis = "[NAME:VERSION] URL",
     .summary = "add a version from a registry or a URL",
     .help =
         "The same as `firn images add`. For an OCI registry, URL is\n"
         "oci://REGISTRY/REPOSITORY:TAG or ends in @sha256:HEX, and names a\n"
         "KubeVirt containerDisk or an ORAS artifact. NAME:VERSION defaults "
         "to\n"
         "the last part of the repository and the tag. --arch chooses the\n"
         "platform; the default is that of the node. A registry without TLS\n"
         "needs the scheme oci+http.",
     .options = add_options,
     .min_args = 1,
     .max_args = 3,
     .exec = cmd_images_add},
    {.name = "images ls",
     .synopsis = "[NAME]",
     .summary = "list images",
     .help =
         "List the images. The latest version of each image is listed last. A\n"
         "terminal shows the file size, the virtual disk size if it differs\n"
         "from the file size, the channels, and whether this node has the\n"
         "file. For a sparse file, ALLOCATED is the space that a copy takes.\n"
         "IN USE names the nodes on which VMs use the version, or that have\n"
         "an overlay of it.\n"
         "\n"
         "In a pipe, the tab-separated fields are NAME:VERSION, format, file\n"
         "size and disk size in bytes, os, arch, channels (joined by commas),\n"
         "state, time, hash, and \"conflict\" or nothing. --in-use adds the\n"
         "nodes that use the version, joined by commas. --overlays prints\n"
         "id, image, node, host, whether the node sees the file, and path.\n"
         "--doubtful prints id, image, size in bytes, and holder.\n"
         "--refused prints NAME:VERSION, hash and reason.",
     .options = ls_options,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .can_fail_over = true,
     .exec = cmd_images_ls},
    {.name = "images show",
     .synopsis = "NAME[:VERSION]",
     .summary = "show one version and where it is in use",
     .help =
         "Show the metadata of a version, and the nodes on which VMs use\n"
         "it. A disk is \"open\" while it has an NBD connection or an open\n"
         "file of `firn mount`. A read over HTTP counts for a day.\n"
         "\n"
         "The command also shows the number of replicas, the progress of each\n"
         "node that is fetching one, and the bytes that the nodes have saved.",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .can_fail_over = true,
     .exec = cmd_images_show},
    {.name = "images get",
     .synopsis = "NAME[:VERSION]",
     .summary = "write an image to a file or a block device",
     .help =
         "Write the image to a file such as debian-12.4.qcow2. The default\n"
         "VERSION is the latest. Missing parts are fetched from other nodes;\n"
         "if the node has another version, it fetches only the changes.\n"
         "`firn get NAME:VERSION` is equivalent to this command.\n"
         "\n"
         "If FILE is a block device, it receives the raw disk; qcow2, VMDK "
         "and\n"
         "VHDX are converted with qemu-img. The device must be large enough "
         "and\n"
         "not in use. If it has a file system, a partition table or another\n"
         "signature, --force is required.",
     .options = get_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .exec = cmd_images_get},
    {.name = "images url",
     .synopsis = "NAME[:VERSION]",
     .summary = "print the URL of an image",
     .help = "Print the URL from which qemu and other programs can read the\n"
             "image. The node fetches missing parts as they are read. The URL\n"
             "contains the hash of the content, so it always serves the same\n"
             "bytes. To create the disk of a VM, use `firn images overlay`.\n"
             "\n"
             "  qemu-img info \"$(firn images url debian:stable)\"",
     .options = url_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .exec = cmd_images_url},
    {.name = "images overlay",
     .synopsis = "NAME[:VERSION] FILE",
     .summary = "create the disk of a VM",
     .help =
         "Create FILE, a qcow2 disk that stores the writes of a VM and reads\n"
         "everything else from the image. The node fetches missing parts as\n"
         "the VM reads them; a read waits up to 10 minutes for other nodes.\n"
         "FILE refers to the image by its hash. An existing file is not\n"
         "replaced.\n"
         "\n"
         "The VM reads through NBD if the node is on this host and you can "
         "open\n"
         "its NBD socket; the VM then also survives a restart of the node.\n"
         "Otherwise, or if you give a token, the VM reads through HTTP.\n"
         "\n"
         "The node registers FILE, and the cluster keeps the image until FILE\n"
         "is deleted. Use --register for an overlay that you made by hand or\n"
         "moved. If the node cannot see FILE, it does not notice the "
         "deletion;\n"
         "give --unregister the file, or an id from `firn images ls "
         "--overlays`.\n"
         "\n"
         "A move to another file system looks like a deletion. Unless FILE\n"
         "is --temporary, one full member therefore keeps the image while it\n"
         "has space. To release it, give --unregister an id from\n"
         "`firn images ls --doubtful`.\n"
         "\n"
         "  firn images overlay debian:12.4 vm.qcow2",
     .options = overlay_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_IMAGES,
     .exec = cmd_images_overlay},
    {.name = "images commit",
     .synopsis = "OVERLAY NAME:VERSION",
     .summary = "add the disk of a stopped VM as a version",
     .help =
         "Add a raw version with the content of OVERLAY, a registered overlay\n"
         "that no VM is using. Only the changes are uploaded; the node takes\n"
         "the rest from the base. If the base is not raw, the complete disk "
         "is\n"
         "converted in $TMPDIR and uploaded. The command needs qemu-img, and\n"
         "does not change OVERLAY.\n"
         "\n"
         "The version records the base as its parent, and inherits its os,\n"
         "arch and labels.\n"
         "\n"
         "  firn images overlay debian:12.4 build.qcow2\n"
         "  firn images commit build.qcow2 web:1",
     .options = commit_options,
     .min_args = 2,
     .max_args = 2,
     .complete = OPT_FILES,
     .exec = cmd_images_commit},
    {.name = "images promote",
     .synopsis = "NAME:VERSION CHANNEL",
     .summary = "point a channel at a version",
     .help =
         "Point CHANNEL, a name such as stable, at this version. Commands\n"
         "that accept a version also accept a channel.\n"
         "\n"
         "  firn images promote debian:12.4 stable\n"
         "  firn images add debian:12.5 disk.qcow2\n"
         "  firn images promote debian:12.5 stable --from 12.4\n"
         "  firn images get debian:stable\n"
         "\n"
         "--wait and --preload need a rollout; see `firn help images "
         "rollout`.\n"
         "The exit code is 1 if a target cannot get the version, and 6 after\n"
         "--timeout.",
     .options = promote_options,
     .min_args = 2,
     .max_args = 3,
     .complete = OPT_IMAGES,
     .can_fail_over = true,
     .exec = cmd_images_promote},
    {.name = "images rollout",
     .synopsis = "[NAME:CHANNEL]",
     .summary = "deliver a channel to chosen nodes",
     .help = "With --where, --on or --all, create or change a standing rule:\n"
             "each target holds the version that CHANNEL points at. Consumers\n"
             "are targets too, and so are matching nodes that join later. A\n"
             "target keeps the previous version while it has space. The rule\n"
             "may precede the first version.\n"
             "\n"
             "Without options, show each target. Without a channel, list the "
             "rollouts.\n"
             "\n"
             "A rollout needs a cluster. Its copies are not replicas; for "
             "those, see\n"
             "`firn images copies`. See also docs/release.md.",
     .options = rollout_options,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .can_fail_over = true,
     .exec = cmd_images_rollout},
    {.name = "images history",
     .synopsis = "NAME[:CHANNEL]",
     .summary = "show who moved the channels of an image, and when",
     .help = "List the latest moves of each channel, the newest first.\n"
             "\n"
             "  firn images history debian",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .can_fail_over = true,
     .exec = cmd_images_history},
    {.name = "images rollback",
     .synopsis = "NAME:CHANNEL",
     .summary = "point a channel at its previous version",
     .help =
         "Point CHANNEL at the version that it had before the current one.\n"
         "A rollback is itself a move, so a second rollback undoes the\n"
         "first. To go further back, use `firn images promote`.\n"
         "\n"
         "Name the current version with --from, so that the command is safe\n"
         "to repeat. Without --from, it may only end a preload; see\n"
         "docs/reference/rollouts.md.\n"
         "\n"
         "  firn images rollback debian:stable --from 12.5",
     .options = promote_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .can_fail_over = true,
     .exec = cmd_images_rollback},
    {.name = "images sign",
     .synopsis = "NAME:VERSION",
     .summary = "sign an existing version",
     .help =
         "Add a signature to a version, even if the node refuses the version.\n"
         "A version keeps the signatures of up to four keys. Any member can\n"
         "replace an unsigned version, so give --hash if you know the hash.\n"
         "\n"
         "See also docs/signing.md.",
     .options = sign_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_sign},
    {.name = "images copies",
     .synopsis = "NAME[:VERSION] [N|all|auto|none]",
     .summary = "show or set the replicas of an image",
     .help =
         "Show which nodes have a replica and which are due to get one. If N\n"
         "is given, set the number of replicas: the cluster chooses N nodes,\n"
         "which fetch the image and keep it. A node that is offline for\n"
         "longer than images.grace (default 10 minutes) is replaced by\n"
         "another node. \"none\" removes the policy. Without a policy, a\n"
         "version gets two replicas if the cluster has two permanent full\n"
         "members.\n"
         "\n"
         "  firn images copies debian:12.4 3 --where site=berlin --spread "
         "rack\n"
         "\n"
         "The labels of a node are in its setting node.labels. Consumers hold "
         "no\n"
         "replicas; `firn images rollout` reaches them.\n"
         "\n"
         "Without a version, the policy applies to the latest version and to\n"
         "each version that is added later.\n"
         "\n"
         "\"auto\" places all versions of NAME by usage. A node whose VMs use\n"
         "a version keeps a replica, and fetches the next version in advance.\n"
         "`firn images copies NAME none` ends this. Each command replaces\n"
         "the whole policy: options that you omit take their defaults.\n"
         "\n"
         "  firn images copies debian auto --min 2",
     .options = copies_options,
     .min_args = 1,
     .max_args = 2,
     .complete = OPT_IMAGES,
     .can_fail_over = true,
     .exec = cmd_images_copies},
    {.name = "images prefetch",
     .synopsis = "NAME[:VERSION]",
     .summary = "fetch an image before it is needed",
     .help =
         "Fetch the image to this node or to other nodes. The image is stored\n"
         "as a cached file, which a node evicts when it needs space. --all\n"
         "and --on require root, the account that runs the node, or a login.\n"
         "\n"
         "  sudo firn images prefetch debian:12.4 --all",
     .options = prefetch_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_prefetch},
    {.name = "images pin",
     .synopsis = "NAME:VERSION",
     .summary = "keep a copy on this node",
     .help =
         "Fetch the image to this node and keep it until you run\n"
         "`firn images unpin`, regardless of the policy. The copy keeps the\n"
         "image readable, but does not count as a replica. To pin the image "
         "on\n"
         "another node, use --node.",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_pin},
    {.name = "images unpin",
     .synopsis = "NAME:VERSION",
     .summary = "undo `firn images pin`",
     .help =
         "Turn the pinned copy on this node into a cached file. The node\n"
         "still keeps the file if `firn images copies` placed a replica here.",
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_unpin},
    {.name = "images rm",
     .synopsis = "NAME:VERSION...",
     .summary = "delete versions or channels",
     .help =
         "Delete each version on all nodes of the cluster, unless a channel\n"
         "points to it. If the argument names a channel, only the channel is\n"
         "deleted. Nodes evict the files when they need space. If a VM has\n"
         "the version open or has read it in the past day, the command names\n"
         "the nodes, and the file is kept until one day after its latest use.\n"
         "The command also names the registered overlays of the version.\n"
         "Their disks stay readable, unless you give --force.\n"
         "\n"
         "On a terminal, the command prints how to undo the deletion;\n"
         "`firn logs` has the version's hash. Without a majority of the\n"
         "voters, the command prints a warning; the version returns if the\n"
         "node has missed its promotion.",
     .options = rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_IMAGES,
     .exec = cmd_images_rm},
    {.name = "images keep",
     .synopsis = "NAME --last N",
     .summary = "delete old versions that are not in use",
     .help =
         "Delete the versions of NAME on all nodes, except for the N highest,\n"
         "the latest, the current and the previous version of each channel,\n"
         "those that VMs use, the bases of registered overlays, and those\n"
         "that a permanent host knew before it went offline. If the channels\n"
         "cannot be read, the command deletes nothing and fails. Each version\n"
         "is listed with the action and its reason; -q lists only the deleted\n"
         "versions.\n"
         "\n"
         "  firn images keep debian --last 3 --dry-run",
     .options = keep_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_IMAGES,
     .exec = cmd_images_keep},
    {0},
};

const struct cmd images_commands[] = {
    {.name = "images",
     .synopsis = "COMMAND",
     .summary = "manage images: VM disks and other versioned files",
     .help =
         "An image is a file with a name and a version, usually the disk of a\n"
         "VM. All nodes of the cluster list the same images, and fetch the\n"
         "files from each other on demand.\n"
         "\n"
         "  firn images add debian:12.4 debian.qcow2\n"
         "  firn images promote debian:12.4 stable\n"
         "  firn images get debian:stable                # on any node\n"
         "  firn images overlay debian:stable web.qcow2  # a disk for a VM\n"
         "\n"
         "NAME without a version means the latest version, as does\n"
         "NAME:latest. A pre-release such as 2.0-rc1 is the latest version\n"
         "only if the image has only pre-releases.\n"
         "\n"
         "See also docs/images.md, docs/vms.md and docs/replicas.md.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = images_subcommands},
    {0},
};
