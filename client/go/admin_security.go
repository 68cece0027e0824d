package catamaran

import (
	"context"
	"slices"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// User is a user that the cluster stores. ACLs name it "User:NAME", and each of its groups "Group:NAME".
type User struct {
	Name   string
	Groups []string
}

// UserChange is a new user, or the change of one.
type UserChange struct {
	Name         string
	Password     string `json:"-"` // Empty: none for a new user, else as before.
	AddGroups    []string
	RemoveGroups []string
}

// String leaves out the password.
func (c UserChange) String() string { return "change of user " + c.Name }

// GoString leaves out the password.
func (c UserChange) GoString() string { return c.String() }

// ACL is a permission. As a filter, each field that isn't set matches anything.
type ACL struct {
	Principal string // "User:NAME", "Group:NAME", or "User:*" for all users.
	Operation Operation
	Resource  Resource
	Name      string  // The resource's name, its beginning, or "*".
	Pattern   Pattern // Default: PatternLiteral.
	Effect    Effect  // Default: EffectAllow.
	Host      string  // The caller's IP address. Default: any.
}

type (
	// Operation is what a principal does.
	Operation int32
	// Resource is the kind of thing that an ACL is about.
	Resource int32
	// Pattern is how the name of an ACL is compared.
	Pattern int32
	// Effect is whether an ACL allows or denies.
	Effect int32
)

// The values of an ACL, as in Kafka.
const (
	OperationAll             = Operation(v1.AclOperation_ACL_OPERATION_ALL)
	OperationRead            = Operation(v1.AclOperation_ACL_OPERATION_READ)
	OperationWrite           = Operation(v1.AclOperation_ACL_OPERATION_WRITE)
	OperationCreate          = Operation(v1.AclOperation_ACL_OPERATION_CREATE)
	OperationDelete          = Operation(v1.AclOperation_ACL_OPERATION_DELETE)
	OperationAlter           = Operation(v1.AclOperation_ACL_OPERATION_ALTER)
	OperationDescribe        = Operation(v1.AclOperation_ACL_OPERATION_DESCRIBE)
	OperationDescribeConfigs = Operation(v1.AclOperation_ACL_OPERATION_DESCRIBE_CONFIGS)
	OperationAlterConfigs    = Operation(v1.AclOperation_ACL_OPERATION_ALTER_CONFIGS)
	OperationIdempotentWrite = Operation(v1.AclOperation_ACL_OPERATION_IDEMPOTENT_WRITE)

	ResourceTopic           = Resource(v1.AclResource_ACL_RESOURCE_TOPIC)
	ResourceGroup           = Resource(v1.AclResource_ACL_RESOURCE_GROUP)
	ResourceCluster         = Resource(v1.AclResource_ACL_RESOURCE_CLUSTER)
	ResourceTransactionalID = Resource(v1.AclResource_ACL_RESOURCE_TRANSACTIONAL_ID)

	PatternLiteral  = Pattern(v1.AclPattern_ACL_PATTERN_LITERAL)
	PatternPrefixed = Pattern(v1.AclPattern_ACL_PATTERN_PREFIXED)
	PatternMatch    = Pattern(v1.AclPattern_ACL_PATTERN_MATCH) // In a filter: every ACL that applies to the name.

	EffectAllow = Effect(v1.AclEffect_ACL_EFFECT_ALLOW)
	EffectDeny  = Effect(v1.AclEffect_ACL_EFFECT_DENY)
)

// Quota has the limits of a user, a client id or both. An empty text is the default for those without a quota of their own.
type Quota struct {
	User     *string
	ClientID *string
	Limits   map[string]float64 // By Kafka's names, such as "producer_byte_rate".
}

// CreateUser creates a user. If it exists, the error has the reason USER_EXISTS.
func (a *Admin) CreateUser(ctx context.Context, user UserChange) error {
	return a.updateUser(ctx, user, v1.UserExpectation_USER_EXPECTATION_NEW)
}

// UpdateUser changes a user. A new password ends its connections and tokens.
func (a *Admin) UpdateUser(ctx context.Context, change UserChange) error {
	return a.updateUser(ctx, change, v1.UserExpectation_USER_EXPECTATION_EXISTING)
}

func (a *Admin) updateUser(ctx context.Context, change UserChange, expectation v1.UserExpectation) error {
	request := &v1.UpdateUserRequest{
		Name: change.Name, AddGroups: change.AddGroups, RemoveGroups: change.RemoveGroups, Expectation: expectation,
	}
	if change.Password != "" {
		request.Password = &change.Password
	}
	_, err := call[v1.UpdateUserResponse](ctx, a, request)
	return err
}

// DeleteUser deletes a user and its allowances, and ends its connections and tokens.
func (a *Admin) DeleteUser(ctx context.Context, name string) error {
	request := &v1.DeleteUserRequest{Name: name}
	_, err := call[v1.DeleteUserResponse](ctx, a, request)
	return err
}

// Users returns all users, sorted by name.
func (a *Admin) Users(ctx context.Context) ([]User, error) {
	answer, err := call[v1.ListUsersResponse](ctx, a, &v1.ListUsersRequest{})
	return convert(answer.GetUsers(), func(user *v1.User) User { return User{user.GetName(), user.GetGroups()} }), err
}

// CreateACLs adds ACLs, all or none. One that exists is no error.
func (a *Admin) CreateACLs(ctx context.Context, acls ...ACL) error {
	_, err := call[v1.CreateAclsResponse](ctx, a, &v1.CreateAclsRequest{Acls: convert(acls, ACL.toProto)})
	return err
}

// DeleteACLs removes the ACLs that match any of the filters. It returns those that the last attempt removed.
func (a *Admin) DeleteACLs(ctx context.Context, filters ...ACL) ([]ACL, error) {
	request := &v1.DeleteAclsRequest{Filters: convert(filters, ACL.toProto)}
	answer, err := call[v1.DeleteAclsResponse](ctx, a, request)
	return convert(answer.GetAcls(), aclFromProto), err
}

// ACLs returns the ACLs that match a filter.
func (a *Admin) ACLs(ctx context.Context, filter ACL) ([]ACL, error) {
	answer, err := call[v1.ListAclsResponse](ctx, a, &v1.ListAclsRequest{Filter: filter.toProto()})
	return convert(answer.GetAcls(), aclFromProto), err
}

// UpdateQuota sets the limits in quota, and removes those with the names in remove. Other limits stay.
func (a *Admin) UpdateQuota(ctx context.Context, quota Quota, remove ...string) error {
	request := &v1.UpdateQuotaRequest{
		Entity: &v1.QuotaEntity{User: quota.User, ClientId: quota.ClientID}, Set: quota.Limits, Remove: remove,
	}
	_, err := call[v1.UpdateQuotaResponse](ctx, a, request)
	return err
}

// Quotas returns all quotas.
func (a *Admin) Quotas(ctx context.Context) ([]Quota, error) {
	answer, err := call[v1.ListQuotasResponse](ctx, a, &v1.ListQuotasRequest{})
	return convert(answer.GetQuotas(), func(quota *v1.Quota) Quota {
		result := Quota{Limits: quota.GetLimits()}
		if entity := quota.GetEntity(); entity != nil {
			result.User, result.ClientID = entity.User, entity.ClientId
		}
		return result
	}), err
}

func (a ACL) toProto() *v1.Acl {
	return &v1.Acl{
		Principal: a.Principal, Operation: v1.AclOperation(a.Operation), Resource: v1.AclResource(a.Resource), Name: a.Name,
		Pattern: v1.AclPattern(a.Pattern), Effect: v1.AclEffect(a.Effect), Host: a.Host,
	}
}

func aclFromProto(a *v1.Acl) ACL {
	return ACL{
		Principal: a.GetPrincipal(), Operation: Operation(a.GetOperation()), Resource: Resource(a.GetResource()),
		Name: a.GetName(), Pattern: Pattern(a.GetPattern()), Effect: Effect(a.GetEffect()), Host: a.GetHost(),
	}
}

func convert[From, To any](all []From, one func(From) To) []To {
	result := slices.Grow([]To(nil), len(all))
	for _, from := range all {
		result = append(result, one(from))
	}
	return result
}
